// A place in the log as a person types it, as the query of a call that reads messages.

const minuteMs = 60_000;

// The page shows times of this browser's zone, so a time without a zone is one of these. The call would take it for UTC.
// Returns null for 25:99 or February 31, which a Date would carry over into another day.
function timeOf(text, now) {
  const clock = text.match(/^([01]?\d|2[0-3]):([0-5]\d)(?::([0-5]\d))?$/);
  if (clock) {
    const time = new Date(now);
    time.setHours(Number(clock[1]), Number(clock[2]), Number(clock[3] ?? 0), 0);
    // What is still to come today was meant to be yesterday. Clocks differ a little.
    if (time.getTime() > now + minuteMs) time.setDate(time.getDate() - 1);
    return time;
  }
  const date = text.match(/^(\d{4}-\d{2}-\d{2})(?:[ T](\d{2}:\d{2}.*))?$/i);
  return date && new Date(date[1]).toJSON()?.startsWith(date[1]) ? new Date(`${date[1]}T${date[2] ?? "00:00"}`) : null;
}

// "1000", "-50" and "earliest" are offsets, and so is "1,000", as the page writes it. Everything else is a time: "10m", "10:30",
// "2026-12-18 10:30". The member says what is wrong with it.
// Returns {offset} or {since}.
export function placeOf(typed) {
  const text = typed.trim();
  const number = text.replace(/(\d),(?=\d{3}\b)/g, "$1");
  if (/^(-?\d+|earliest|latest)$/.test(number)) return { offset: number };
  const time = timeOf(text, Date.now());
  const isTime = time !== null && !Number.isNaN(time.getTime());
  return { since: isTime ? time.toISOString() : text };
}

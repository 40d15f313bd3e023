// Finds the fewest lines to remove and to add that turn one text into another.
// Source: E. Myers, An O(ND) Difference Algorithm and Its Variations, Algorithmica 1 (1986), section 3.

// The search needs memory for the square of this number. Beyond it, all lines between the first and the last change count as replaced.
const editsMax = 1000;

// On the diagonal k, a path has passed k more lines of the old text than of the new. Returns the diagonal from which one edit leads furthest.
const diagonalBefore = (reached, k) => ((reached.get(k - 1) ?? -1) < (reached.get(k + 1) ?? -1) ? k + 1 : k - 1);

// Returns a map for each number of edits, from each diagonal to the number of old lines passed on it, or null beyond editsMax.
function furthestPaths(before, after) {
  const rounds = [new Map([[1, 0]])];
  for (let edits = 0; edits <= editsMax; edits++) {
    const previous = rounds.at(-1), reached = new Map();
    rounds.push(reached);
    for (let k = -edits; k <= edits; k += 2) {
      const from = diagonalBefore(previous, k);
      let x = previous.get(from) + Number(from < k);
      while (x < before.length && before[x] === after[x - k]) x++;
      reached.set(k, x);
      if (x >= before.length && x - k >= after.length) return rounds;
    }
  }
  return null;
}

function editsBetween(before, after) {
  const rounds = furthestPaths(before, after);
  if (!rounds) return "-".repeat(before.length) + "+".repeat(after.length);
  let marks = "", k = before.length - after.length;
  for (let round = rounds.length - 1; round > 0; round--) {
    const from = diagonalBefore(rounds[round - 1], k), isRemoval = from < k;
    const kept = rounds[round].get(k) - rounds[round - 1].get(from) - Number(isRemoval);
    marks = (round === 1 ? "" : isRemoval ? "-" : "+") + " ".repeat(kept) + marks;
    k = from;
  }
  return marks;
}

// Returns one character for each line of the comparison: "-" takes a line of `before`, "+" one of `after`, and " " one of both.
export function lineDiff(before, after) {
  const shorter = Math.min(before.length, after.length);
  let head = 0, tail = 0;
  while (head < shorter && before[head] === after[head]) head++;
  while (head + tail < shorter && before.at(-1 - tail) === after.at(-1 - tail)) tail++;
  const middle = (lines) => lines.slice(head, lines.length - tail);
  return " ".repeat(head) + editsBetween(middle(before), middle(after)) + " ".repeat(tail);
}

"""A headless Chromium, driven by its DevTools protocol over a websocket: nothing but the standard library."""
import base64
import itertools
import json
import os
import shutil
import socket
import struct
import urllib.request

from harness import processes
from harness.waiting import until

NAMES = ("chromium", "chromium-browser", "google-chrome")
TEXT, CLOSE, PING = 1, 8, 9
REBOUND = "rebound.example"  # a stranger's name that leads the browser to this machine
# A dialog blocks everything beneath it. Finding and using a control are one step, so no refresh comes between them.
USE_CONTROL = """(async () => {
  const top = [...document.querySelectorAll("dialog[open]")].at(-1) ?? document;
  const control = [...top.querySelectorAll("a, button, input, select, textarea")].find(control =>
    control.checkVisibility() && !control.disabled && !control.closest("[aria-busy=true]") && %s);
  if (!control) return false;
  const changesView = control.hash && control.hash !== location.hash;
  %s;
  if (changesView) await new Promise(resolve => addEventListener("hashchange", resolve, {once: true}));
  return true;
})()"""


def find():
    """The path of the program, or None."""
    return next(filter(None, map(shutil.which, NAMES)), None)


class WebSocket:
    """RFC 6455, as much as the DevTools use: text frames of any length, ours masked as a client's must be."""

    def __init__(self, url):
        host, _, path = url.removeprefix("ws://").partition("/")
        name, port = host.split(":")
        self.socket = socket.create_connection((name, int(port)), timeout=60)
        self.stream = self.socket.makefile("rb")
        key = base64.b64encode(os.urandom(16)).decode()
        self.socket.sendall((f"GET /{path} HTTP/1.1\r\nHost: {host}\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                             f"Sec-WebSocket-Key: {key}\r\nSec-WebSocket-Version: 13\r\n\r\n").encode())
        if b" 101 " not in self.stream.readline():
            raise OSError("the browser does not speak websocket at " + url)
        while self.stream.readline().strip():
            pass

    def send(self, text, kind=TEXT):
        payload, mask = text.encode(), os.urandom(4)
        size = len(payload)
        head = bytes([0x80 | kind])
        if size < 126:
            head += bytes([0x80 | size])
        elif size < 65536:
            head += bytes([0x80 | 126]) + struct.pack(">H", size)
        else:
            head += bytes([0x80 | 127]) + struct.pack(">Q", size)
        masked = bytes(byte ^ mask[i % 4] for i, byte in enumerate(payload))
        self.socket.sendall(head + mask + masked)

    def receive(self):
        whole = b""
        while True:
            first, second = self.stream.read(2)
            size = second & 0x7F
            if size == 126:
                (size,) = struct.unpack(">H", self.stream.read(2))
            elif size == 127:
                (size,) = struct.unpack(">Q", self.stream.read(8))
            payload = self.stream.read(size)
            kind = first & 0x0F
            if kind == CLOSE:
                raise OSError("the browser closed the connection")
            if kind == PING:
                continue
            whole += payload
            if first & 0x80:
                return whole.decode()

    def close(self):
        self.stream.close()
        self.socket.close()


class Page:
    def __init__(self, url):
        self.websocket = WebSocket(url)
        self.numbers = itertools.count(1)
        self.complaints = []  # what the page's console said that is an error, exceptions included
        for domain in ("Page", "Runtime", "Log"):
            self.call(f"{domain}.enable")
        # The page keeps the keyboard even when Tab moves past its last control.
        self.call("Emulation.setFocusEmulationEnabled", enabled=True)

    def call(self, method, **parameters):
        """The browser's answer. A refusal is an OSError, so that until() asks again: a page that is just being replaced
        by the next one refuses every question."""
        number = next(self.numbers)
        self.websocket.send(json.dumps({"id": number, "method": method, "params": parameters}))
        while True:
            message = json.loads(self.websocket.receive())
            if message.get("id") == number:
                if "error" in message:
                    raise OSError(f"{method}: {message['error']}")
                return message["result"]
            self.hear(message)

    def hear(self, event):
        parameters = event.get("params", {})
        if event.get("method") == "Runtime.exceptionThrown":
            details = parameters["exceptionDetails"]
            self.complaints.append(details.get("exception", {}).get("description", details["text"]))
        if event.get("method") == "Log.entryAdded" and parameters["entry"]["level"] == "error":
            entry = parameters["entry"]
            self.complaints.append(f"{entry['source']}: {entry['text']} {entry.get('url', '')}")

    def open(self, url):
        self.call("Page.navigate", url=url)
        until(lambda: self.value("document.readyState") == "complete", f"{url} is loaded")

    def reload(self):
        self.value("window.isOld = true")
        self.call("Page.reload")
        until(lambda: self.value("!window.isOld && document.readyState === 'complete'"), "the page is loaded again")

    def go(self, fragment):
        """Changes the address after #, and returns when the page has handled that."""
        self.value(f"history.pushState(null, '', {json.dumps(fragment)}); dispatchEvent(new Event('hashchange'))")

    def value(self, expression):
        """What the expression gives, promises awaited, as JSON."""
        result = self.call("Runtime.evaluate", expression=expression, returnByValue=True, awaitPromise=True)
        if "exceptionDetails" in result:
            raise AssertionError(f"{expression}: {result['exceptionDetails']}")
        return result["result"].get("value")

    def text(self, selector):
        return self.value(f"document.querySelector({json.dumps(selector)})?.innerText ?? ''")

    def rows(self, label):
        """Returns the texts of the cells of the table with that label."""
        selector = json.dumps(f"[aria-label={json.dumps(label)}] tbody tr")
        return self.value(f"[...document.querySelectorAll({selector})]"
                          ".map(row => [...row.cells].map(cell => cell.textContent))")

    def click(self, label):
        """Waits until a user could click the button or link with that label, and clicks it."""
        self.use(f"(control.ariaLabel ?? control.textContent) === {json.dumps(label)}", "control.click()")

    def fill(self, **values):
        """Sets the fields with these names. The last one keeps the focus."""
        for name, value in values.items():
            self.use(f"control.name === {json.dumps(name)}", f"control.focus(); control.value = {json.dumps(value)};"
                     "for (const type of ['input', 'change']) control.dispatchEvent(new Event(type, {bubbles: true}))")

    def use(self, condition, action):
        until(lambda: self.value(USE_CONTROL % (condition, action)), f"there is a usable control with {condition}")

    def press(self, key, code, text=""):
        for kind in ("keyDown", "keyUp"):
            self.call("Input.dispatchKeyEvent", type=kind, key=key, code=key, windowsVirtualKeyCode=code,
                      **({"text": text} if text and kind == "keyDown" else {}))

    def type(self, text):
        self.call("Input.insertText", text=text)

    def look(self, width=1280, height=900, dark=False):
        """As a window of that size, in light or dark."""
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=width < 600)
        self.call("Emulation.setEmulatedMedia",
                  features=[{"name": "prefers-color-scheme", "value": "dark" if dark else "light"}])

    def screenshot(self, path):
        """All of the page, also what would have to be scrolled to."""
        data = self.call("Page.captureScreenshot", format="png", captureBeyondViewport=True)["data"]
        path.write_bytes(base64.b64decode(data))


class Browser:
    def __init__(self, directory):
        profile = directory / "browser"
        profile.mkdir()
        with open(directory / "browser.log", "wb") as log:
            self.process = processes.start(
                [find(), "--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--no-first-run",
                 "--disable-background-networking", "--disable-component-update", "--disable-sync", "--mute-audio",
                 "--remote-debugging-port=0", "--remote-allow-origins=*", f"--host-resolver-rules=MAP {REBOUND} 127.0.0.1", f"--user-data-dir={profile}", "about:blank"],
                stdin=processes.subprocess.DEVNULL, stdout=log, stderr=log, cwd=directory,
                env={**os.environ, "HOME": str(profile), "XDG_RUNTIME_DIR": str(profile)})
        told = profile / "DevToolsActivePort"
        self.port = int(until(lambda: told.exists() and told.read_text().split("\n")[0], "the browser listens", seconds=60))
        self.pages = []

    def page(self):
        with urllib.request.urlopen(f"http://127.0.0.1:{self.port}/json/list", timeout=30) as answer:
            target = next(each for each in json.load(answer) if each["type"] == "page")
        self.pages.append(Page(target["webSocketDebuggerUrl"]))
        return self.pages[-1]

    def close(self):
        for page in self.pages:
            page.websocket.close()
        processes.kill(self.process)

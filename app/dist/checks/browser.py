"""Does one thing in the Chromium of a ChromeDriver on port 9515, for console.sh. It fails if the page is not ready.

browser.py start                        starts Chromium, and prints the SESSION
browser.py SESSION visit URL
browser.py SESSION click SELECTOR
browser.py SESSION press TEXT           clicks the button or link whose text or label begins with TEXT
browser.py SESSION fill SELECTOR TEXT   types the text, or chooses the file with that path
browser.py SESSION clear SELECTOR       empties a field
browser.py SESSION read SELECTOR        prints the value of a field, or the visible text of another element
browser.py SESSION close
"""

import http.client
import json
import sys

# While a dialog is open, only its buttons count.
FIND_BUTTON = """
    return [...(document.querySelector('dialog[open]') ?? document).querySelectorAll('button, a')].find(button =>
        button.checkVisibility() && !button.disabled
        && [button.innerText, button.ariaLabel].some(text => text?.trim().startsWith(arguments[0])))"""


def send(method, path, **body):
    connection = http.client.HTTPConnection("127.0.0.1", 9515)
    connection.request(method, path, json.dumps(body))
    response = connection.getresponse()
    value = json.load(response)["value"]
    if response.status != 200:
        sys.exit(value["message"])
    return value


def start():
    options = {"args": ["--headless", "--no-sandbox", "--no-proxy-server", "--disable-gpu", "--window-size=1366,768"]}
    print(send("POST", "/session", capabilities={"alwaysMatch": {"goog:chromeOptions": options}})["sessionId"])


class Browser:
    def __init__(self, session):
        self.path = f"/session/{session}"

    def visit(self, url):
        send("POST", f"{self.path}/url", url=url)

    def click(self, selector):
        self._act(self._find(selector), "click")

    def press(self, text):
        button = self._run(FIND_BUTTON, text)
        if not button:
            sys.exit(f"no such button in: {self._run('return document.body.innerText')!r}")
        self._act(button, "click")

    def fill(self, selector, text):
        self._act(self._find(selector), "value", text=text)

    def clear(self, selector):
        # Control-A and Backspace, because WebDriver's own command causes no input event.
        self.fill(selector, "\ue009a\ue000\ue003")

    def read(self, selector):
        print(self._run("return arguments[0].value ?? arguments[0].innerText", self._find(selector)))

    def close(self):
        send("DELETE", self.path)

    def _find(self, selector):
        return send("POST", f"{self.path}/element", using="css selector", value=selector)

    def _run(self, script, *arguments):
        return send("POST", f"{self.path}/execute/sync", script=script, args=arguments)

    def _act(self, element, action, **body):
        (reference,) = element.values()
        send("POST", f"{self.path}/element/{reference}/{action}", **body)


if sys.argv[1] == "start":
    start()
else:
    getattr(Browser(sys.argv[1]), sys.argv[2])(*sys.argv[3:])

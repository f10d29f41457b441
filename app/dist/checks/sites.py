"""Usage: sites.py ADDRESS FILE [HOST...] < ROUTES. Checks that the sites in FILE are still online and protected.

ROUTES is the answer of /api/v1/routes. Each HTTPS route that works is added to FILE. A site on one of the HOSTs may
have gone offline, and is then forgotten. Prints the number of sites, or what is wrong with exit code 1.
"""
import json
import subprocess
import sys
import time
from pathlib import Path

address, file, may_be_offline = sys.argv[1], Path(sys.argv[2]), sys.argv[3:]
# Seconds that a new site has for its certificate.
CERTIFICATE_TIME = 30
REFUSED = (401, 403)


def status(site, *options):
    """Returns 0 if there is no answer."""
    return int(subprocess.run(
        ["curl", "--silent", "--insecure", "--noproxy", "*", "--max-time", "60", "--output", "/dev/null",
         "--write-out", "%{http_code}", "--connect-to", f"::{address}:", *options, f"https://{site}"],
        capture_output=True, text=True).stdout)


def is_online(site):
    code = status(site, "--user", "anna:secret")
    return 0 < code < 500 and code != 404


is_protected = json.loads(file.read_text()) if file.exists() else {}
problems = []
for site, was_protected in list(is_protected.items()):
    if was_protected and 0 < status(site) < 400:
        problems.append(f"{site} has lost its protection")
    elif not is_online(site):
        del is_protected[site]
        if site.split("/")[0] not in may_be_offline:
            problems.append(f"{site} is offline, with status {status(site)}")

deadline = time.monotonic() + CERTIFICATE_TIME
for route in json.load(sys.stdin)["routes"]:
    if str(route["listener"]) == "443" and "*" not in route.get("host", "*"):
        site = route["host"] + route.get("path", "/")
        while status(site) == 0 and time.monotonic() < deadline:
            time.sleep(0.5)
        if is_online(site):
            is_protected[site] = status(site) in REFUSED

file.write_text(json.dumps(is_protected))
print("; ".join(problems) or f"{len(is_protected)} sites, {sum(is_protected.values())} of them protected")
sys.exit(1 if problems else 0)

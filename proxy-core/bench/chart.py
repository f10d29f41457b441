"""The chart of the README: CPU time a request of each proxy, as a multiple of nginx's."""

from xml.sax.saxutils import escape

from peers import OTHERS
from report import title
from summary import Summary

_PANEL_WIDTH, _LABEL_WIDTH, _BAR_WIDTH, _ROW_HEIGHT = 440, 125, 260, 17
_OURS, _THEIRS, _TEXT = "#1a7f64", "#9aa4af", "#24292f"


def svg(summary: Summary, peers: list[str]) -> str:
    """A panel for each scenario, two in a row, all on one scale. The best proxy is on top."""
    panels = []
    for scenario in summary.scenarios:
        ratios = {peer: summary.ratio(scenario, peer, "nginx", "cpu_us") for peer in peers}
        panels.append((scenario.title, sorted((ratio.median, peer) for peer, ratio in ratios.items() if ratio)))
    most = max(ratio for _, bars in panels for ratio, _ in bars)
    panel_height = (len(peers) + 2) * _ROW_HEIGHT
    width, height = 2 * _PANEL_WIDTH, 36 + (len(panels) + 1) // 2 * panel_height
    parts = [
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" font-family="sans-serif" '
        f'font-size="12" fill="{_TEXT}">',
        f'<rect width="{width}" height="{height}" fill="white"/>',
        '<text x="12" y="22" font-size="14">CPU time per request as a multiple of nginx\'s. Shorter is better.</text>',
    ]
    for i, (heading, bars) in enumerate(panels):
        x, y = 12 + i % 2 * _PANEL_WIDTH, 50 + i // 2 * panel_height
        parts.append(f'<text x="{x}" y="{y}" font-weight="bold">{escape(heading)}</text>')
        for ratio, peer in bars:
            y += _ROW_HEIGHT
            length, left = ratio / most * _BAR_WIDTH, x + _LABEL_WIDTH
            color = _THEIRS if peer in OTHERS else _OURS
            parts.append(f'<text x="{left - 6}" y="{y}" text-anchor="end">{escape(title(peer))}</text>')
            parts.append(f'<rect x="{left}" y="{y - 11}" width="{length:.1f}" height="13" fill="{color}"/>')
            parts.append(f'<text x="{left + length + 5:.1f}" y="{y}">{ratio:.2f}</text>')
    return "\n".join([*parts, "</svg>"])

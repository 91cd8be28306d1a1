"""Draw a timeline with a row per visitor, a dot per request, and a band per server's phase."""

from dataclasses import dataclass
from functools import cached_property

from evidence.charts.drawing import Spec, Words
from evidence.visit import Visit
from lab.ledger.judgement import Verdict

WIDTH, ROW = 840, 7
# Shapes, so that the verdicts do not differ only in colour.
SHAPES = {Verdict.FAILED: "cross", Verdict.WRONG: "diamond", Verdict.LOST: "triangle-up"}


def timeline(visit: Visit, words: Words, server: str | None = None) -> Spec:
    """Return the timeline of a visit; with `server`, only its correct responses get a dot."""
    picture = _Picture(visit, words)
    layers = [picture.phases(), picture.right(server), picture.bad()]
    return {
        "width": WIDTH,
        "height": ROW * (len(picture.rows) + 1),
        # An empty layer would make the chart infinitely large.
        "layer": [layer for layer in layers if layer["data"]["values"]],
    }


@dataclass
class _Picture:
    visit: Visit
    words: Words

    @cached_property
    def rows(self) -> dict[int, int]:
        """Return the row of each visitor."""
        visitors = sorted({entry.visitor for entry in self.visit.entries})
        return {visitor: row for row, visitor in enumerate(visitors)}

    @property
    def _seconds(self) -> Spec:
        end = max([self.visit.seconds, *(entry.ended for entry in self.visit.entries)])
        return {
            "field": "ended",
            "type": "quantitative",
            "title": self.words["seconds"],
            "scale": {"domain": [0, end], "nice": False},
            "axis": {"grid": False},
        }

    @property
    def _visitor(self) -> Spec:
        return {
            "field": "row",
            "type": "quantitative",
            "title": self.words["visitors"],
            "scale": {"domain": [-1, len(self.rows)], "nice": False, "zero": False},
            "axis": {
                "values": list(self.rows.values()),
                "labels": False,
                "ticks": False,
                "domain": False,
            },
        }

    def phases(self) -> Spec:
        values = [
            {"server": phase.server, "ended": phase.began, "until": phase.ended}
            for phase in self.visit.phases
        ]
        return {
            "data": {"values": values},
            "encoding": {"x": self._seconds},
            "layer": [
                {
                    "mark": {"type": "rect", "color": "var(--band)", "aria": False},
                    "encoding": {"x2": {"field": "until"}},
                },
                {
                    "mark": "text",
                    "encoding": {"text": {"field": "server"}, "y": {"value": -8}},
                },
            ],
        }

    def right(self, server: str | None) -> Spec:
        """Return a path for each visitor, interrupted after every point so that only dots remain.

        Each dot takes only a few bytes, so a chart with thousands of them stays small.
        """
        values = [
            {"ended": round(entry.ended, 1), "visitor": entry.visitor, "row": row}
            for entry in self.visit.entries
            if entry.verdict is Verdict.RIGHT and server in (None, entry.server)
            for row in (self.rows[entry.visitor], None)
        ]
        return {
            "data": {"values": values},
            "mark": {
                "type": "line",
                "color": "var(--accent)",
                "strokeCap": "round",
                "strokeWidth": 3,
                "invalid": "break-paths-show-path-domains",
                "aria": False,
            },
            "encoding": {
                "x": self._seconds,
                "y": self._visitor,
                "detail": {"field": "visitor"},
                "order": {"field": "ended"},
            },
        }

    def bad(self) -> Spec:
        words = self.words
        values = [
            {
                "ended": round(entry.ended, 1),
                "row": self.rows[entry.visitor],
                "verdict": words[entry.verdict],
                "says": f"{entry.ended:.1f} s, {entry.server}: {words[entry.verdict]}",
            }
            for entry in self.visit.totals.bad
        ]
        there = {entry.verdict for entry in self.visit.totals.bad}
        verdicts = [verdict for verdict in SHAPES if verdict in there]

        def by_verdict(looks: list[str]) -> Spec:
            domain = [words[verdict] for verdict in verdicts]
            return {"field": "verdict", "scale": {"domain": domain, "range": looks}}

        return {
            "data": {"values": values},
            "mark": {"type": "point", "filled": True, "size": 70, "opacity": 1},
            "encoding": {
                "x": self._seconds,
                "y": self._visitor,
                "description": {"field": "says"},
                "shape": by_verdict([SHAPES[verdict] for verdict in verdicts]),
                "color": by_verdict([f"var(--{verdict})" for verdict in verdicts]),
            },
        }

"""A clock for greenlets that jumps to the next event, so that a watch needs no real minute."""

import heapq
from itertools import count

import gevent
from gevent.event import Event


class SimulatedTime:
    """Stands in for `time`, `monotonic` and the module gevent."""

    spawn = staticmethod(gevent.spawn)

    def __init__(self, now):
        self.now, self._alarms, self._numbers = now, [], count()

    def __call__(self):
        return self.now

    def _alarm(self, seconds):
        alarm = Event()
        heapq.heappush(self._alarms, (self.now + seconds, next(self._numbers), alarm))
        return alarm

    def sleep(self, seconds):
        self._alarm(seconds).wait()

    def wait(self, greenlets, timeout):
        if not all(each.ready() for each in greenlets):
            gevent.wait([*greenlets, self._alarm(timeout)], count=1)

    def run(self, function):
        """Call a function, and advance the clock whenever all greenlets wait."""
        main = gevent.spawn(function)
        while not main.ready():
            gevent.idle()
            if self._alarms and not main.ready():
                self.now, _, alarm = heapq.heappop(self._alarms)
                alarm.set()
        return main.get()

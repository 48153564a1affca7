"""Leaves out the tests that ftest has not asked for."""

from . import protocol


def select(module):
    original = module.Session.perform_collect

    def perform_collect(self, *args, **keywords):
        items = original(self, *args, **keywords)
        # The workers of pytest-xdist get their tests by number.
        if not hasattr(self.config, "workerinput"):
            self.items[:] = [item for item in self.items if item.nodeid in protocol.WANTED_TESTS]
        return items

    module.Session.perform_collect = perform_collect

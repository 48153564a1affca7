"""Notes the name of the running test, and leaves out the tests that ftest has not asked for."""

from . import protocol


def record(module):
    original = module.TestCase.__call__

    def call(self, *args, **keywords):
        protocol.running["test"] = self.id()
        return original(self, *args, **keywords)

    module.TestCase.__call__ = call


def select(module):
    original = module.BaseTestSuite.addTest

    def add_test(self, test):
        if not hasattr(test, "id") or test.id() in protocol.WANTED_TESTS:
            original(self, test)

    module.BaseTestSuite.addTest = add_test

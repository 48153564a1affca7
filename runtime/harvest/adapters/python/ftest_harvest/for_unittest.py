"""Notes the name of the running test. pytest has a variable for that."""

from . import protocol


def record(module):
    original = module.TestCase.__call__

    def call(self, *args, **keywords):
        protocol.running["test"] = self.id()
        return original(self, *args, **keywords)

    module.TestCase.__call__ = call

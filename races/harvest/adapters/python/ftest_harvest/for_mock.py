"""Notes the patches of unittest.mock that are active."""

from . import protocol

# Django's test cases patch this to forbid queries to other databases.
FRAMEWORK_PATCHES = {"ensure_connection"}


def record(module):
    patch = module._patch
    enter, leave = patch.__enter__, patch.__exit__

    def on_enter(self):
        result = enter(self)
        if self.attribute not in FRAMEWORK_PATCHES:
            protocol.mocks[id(self)] = self.attribute
        return result

    def on_exit(self, *error):
        protocol.mocks.pop(id(self), None)
        return leave(self, *error)

    patch.__enter__, patch.__exit__ = on_enter, on_exit

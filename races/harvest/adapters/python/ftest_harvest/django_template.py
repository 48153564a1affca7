"""Lets Django copy the migrated database for its tests, instead of applying the same migrations again."""

import contextlib
import os

TEMPLATE = os.environ.get("FTEST_HARVEST_TEMPLATE")


def has_same_migrations(connection) -> bool:
    """Whether the user may copy the template, and it has exactly the migrations of the tests' settings."""
    from django.db.migrations.loader import MigrationLoader

    options = {name: value for name, value in connection.settings_dict["OPTIONS"].items() if name != "pool"}
    template = type(connection)({**connection.settings_dict, "NAME": TEMPLATE, "OPTIONS": options}, connection.alias)
    try:
        # Django's own connect() would make django.contrib.postgres open the default database too, which may not exist yet.
        raw = template.get_new_connection(template.get_connection_params())
        with contextlib.closing(raw), raw.cursor() as cursor:
            cursor.execute("SELECT app, name FROM django_migrations WHERE current_setting('is_superuser') = 'on'")
            applied = set(cursor.fetchall())
        on_disk = MigrationLoader(None, ignore_no_migrations=True).disk_migrations
        replaced = {tuple(key) for migration in on_disk.values() for key in migration.replaces}
        return bool(applied) and applied == set(on_disk) | replaced
    except Exception:
        # Django then migrates as usual, and reports any real problem itself.
        return False


def use(module) -> None:
    original = module.DatabaseCreation.sql_table_creation_suffix

    def suffix(self) -> str:
        own, connection = original(self), self.connection
        migrates = connection.alias == "default" and connection.settings_dict["TEST"].get("MIGRATE", True)
        if own or not (TEMPLATE and migrates and has_same_migrations(connection)):
            return own
        return f"WITH TEMPLATE {connection.ops.quote_name(TEMPLATE)}"

    module.DatabaseCreation.sql_table_creation_suffix = suffix

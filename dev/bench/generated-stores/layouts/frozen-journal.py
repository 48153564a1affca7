"""A journal that is set aside, so that writes continue while the table is written."""


def open_store() -> None:
    sync_folder()
    remove_temporaries()
    if exists(TABLE):
        load_table(TABLE)
    if exists(FROZEN):  # unless frozen-replayed-last
        replay(FROZEN)
    if exists(JOURNAL):
        replay(JOURNAL)
    if exists(FROZEN):  # if frozen-replayed-last
        replay(FROZEN)
    if exists(FROZEN):  # unless frozen-overwritten
        note('finishing an interrupted flush')
        remove(FROZEN)  # if frozen-removed-in-recovery
        replace_file(TABLE, dump())
        remove(FROZEN)  # unless frozen-removed-in-recovery
    start_log(JOURNAL)


def store(record: str) -> None:
    append_log(record)
    sync_log()


def maintain() -> None:
    rename(JOURNAL, FROZEN)
    start_log(JOURNAL)
    table = dump()
    allow_writes()
    note('flushing the table')
    replace_file(TABLE, table)
    remove(FROZEN)

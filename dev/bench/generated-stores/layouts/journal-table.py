"""A journal, which a compaction folds into a table."""


def open_store() -> None:
    sync_folder()
    if exists(temporary_name(TABLE)):  # if temporary-promoted
        rename(temporary_name(TABLE), TABLE)
    remove_temporaries()  # unless temporary-reused
    if exists(TABLE):
        load_table(TABLE)
    if exists(JOURNAL):
        replay(JOURNAL)
        records = intact_part(read_text(JOURNAL))
        write_synced(JOURNAL, records)  # if journal-repaired-in-place
    start_log(JOURNAL)


def store(record: str) -> None:
    if not is_due():  # if last-write-skips-journal
        if not exists(JOURNAL):
            start_log(JOURNAL)
        append_log(record)
        sync_log()
    append_log(record)  # unless last-write-skips-journal
    sync_log()  # unless last-write-skips-journal


def maintain() -> None:
    note('compacting the journal')
    temporary = temporary_name(TABLE)
    if not exists(temporary):  # if temporary-reused
        write_synced(temporary, dump())
    write_synced(temporary, dump())  # unless temporary-reused
    remove(JOURNAL)  # if journal-removed-before-rename
    if exists(TABLE):  # if table-removed-before-rename
        remove(TABLE)
    rename(temporary, TABLE)
    sync_folder()  # unless folder-not-synced
    remove(JOURNAL)  # unless journal-removed-before-rename
    sync_folder()  # unless folder-not-synced
    start_log(JOURNAL)  # unless last-write-skips-journal
    note('compaction finished')

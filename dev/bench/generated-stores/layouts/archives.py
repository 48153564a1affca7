"""A journal that rotates into archives, by a rename or by a copy. The archives are merged."""


def open_store() -> None:
    sync_folder()
    remove_temporaries()
    if exists(JOURNAL):  # if missing-journal-means-new
        load_archives()
    load_archives()  # unless missing-journal-means-new
    if exists(JOURNAL):
        replay(JOURNAL)
    start_log(JOURNAL)


def load_archives() -> None:
    for name in list_files(SEGMENT):
        apply(read_text(name))


def store(record: str) -> None:
    append_log(record)
    sync_log()


def maintain() -> None:
    rotate()
    if count(list_files(SEGMENT)) >= MERGE_EVERY:
        merge()


def rotate() -> None:  # unless copies-journal
    note('rotating the journal')
    rename(JOURNAL, next_name(SEGMENT))
    start_log(JOURNAL)


def rotate() -> None:  # if copies-journal
    note('archiving the journal')
    archive = next_name(SEGMENT)
    temporary = temporary_name(archive)
    write_file(temporary, read_text(JOURNAL))
    sync_file(temporary)  # unless archive-synced-late
    truncate(JOURNAL, 0)  # if truncated-before-archive
    rename(temporary, archive)
    sync_folder()
    truncate(JOURNAL, 0)  # unless truncated-before-archive
    sync_file(archive)  # if archive-synced-late


def merge() -> None:
    archives = list_files(SEGMENT)
    allow_writes()
    note('merging archives')
    merge_into_last(newest_first(archives), latest_records(archives))  # if merged-into-oldest
    merge_into_last(archives, latest_records(archives))  # unless merged-into-oldest


def merge_into_last(archives: list[str], records: str) -> None:
    replace_file(last(archives), records)
    for name in all_but_last(archives):
        remove(name)
    sync_folder()

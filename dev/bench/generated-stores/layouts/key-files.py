"""A file for each key, an index of the keys, and a journal of the writes since the last checkpoint."""


def open_store() -> None:
    sync_folder()
    remove_temporaries()
    if exists(MANIFEST):
        for key in read_lines(MANIFEST):
            apply(read_text(key + '.value'))
    if exists(JOURNAL):
        replay(JOURNAL)
    start_log(JOURNAL)


def store(record: str) -> None:
    append_log(record)
    sync_log()


def maintain() -> None:
    note('checkpoint starting')
    replace_file(MANIFEST, key_list())  # if index-before-key-files
    for key in keys_in(read_text(JOURNAL)):
        # Writing in place is safe, because the journal still has the key.
        write_synced(key + '.value', record_of(key))
    sync_folder()
    truncate(JOURNAL, 0)  # if truncated-before-index
    replace_file(MANIFEST, key_list())  # unless index-before-key-files
    truncate(JOURNAL, 0)  # unless truncated-before-index
    note('checkpoint complete')

"""The routines that every layout uses. program.ts describes the notation."""


def replace_file(name: str, text: str) -> None:
    temporary = temporary_name(name)
    write_synced(temporary, text)
    rename(temporary, name)
    sync_folder()


def start_log(name: str) -> None:
    open_log(name)
    sync_folder()


def replay(name: str) -> None:
    text = read_text(name)
    apply(text)
    if intact_part(text) != text:
        truncate(name, size(intact_part(text)))
    # After a kill, the last record may be unsynced, and a client is about to read it.
    sync_file(name)


def load_table(name: str) -> None:
    text = read_text(name)
    if not is_complete(text):  # if checks-tables
        fail('corrupt file ' + name)
    apply(text)


def remove_temporaries() -> None:
    for name in list_temporaries():
        remove(name)

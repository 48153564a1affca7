"""A series of snapshots and a series of logs. A start replays all logs on top of the latest snapshot."""


def open_store() -> None:
    sync_folder()
    remove_temporaries()
    snapshots = list_files(SNAPSHOT)
    if count(snapshots) > 0:
        note('restoring ' + last(snapshots))
        load_table(last(snapshots))
    for name in list_files(SEGMENT):
        replay(name)
    start_log(next_name(SEGMENT))


def store(record: str) -> None:
    append_log(record)
    sync_log()


def maintain() -> None:
    logs = list_files(SEGMENT)
    start_log(next_name(SEGMENT))
    if count(logs) >= MERGE_EVERY:  # if several-logs
        take_snapshot(logs)
    take_snapshot(logs)  # unless several-logs


def take_snapshot(logs: list[str]) -> None:
    state = dump()
    allow_writes()
    older = list_files(SNAPSHOT)
    name = next_name(SNAPSHOT)
    note('saving ' + name)
    remove_in_order(older)  # if old-snapshot-removed-first
    write_synced(name, state)  # if snapshot-under-final-name
    save_snapshot(name, state)  # unless snapshot-under-final-name
    sync_folder()
    remove_in_order(newest_first(logs))  # if logs-removed-newest-first
    remove_in_order(logs)  # unless logs-removed-newest-first
    remove_in_order(older)  # unless old-snapshot-removed-first
    sync_file(name)  # if snapshot-synced-late
    note('snapshot saved')


def save_snapshot(name: str, state: str) -> None:
    temporary = temporary_name(name)
    write_file(temporary, state)
    sync_file(temporary)  # unless snapshot-synced-late
    rename(temporary, name)


def remove_in_order(names: list[str]) -> None:
    for name in names:
        remove(name)
        sync_folder()

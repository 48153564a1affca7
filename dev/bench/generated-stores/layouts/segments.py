"""Segments that a manifest lists in order. The last one takes the writes, and the others are merged."""


def open_store() -> None:
    sync_folder()
    remove_temporaries()
    if not exists(MANIFEST):
        replace_file(MANIFEST, '')
    listed = read_lines(MANIFEST)
    for name in listed:
        replay(name)
    remove_unlisted(SEGMENT)
    remove_unlisted(MERGED)
    if count(listed) == 0:
        first = next_name(SEGMENT)
        start_log(first)
        replace_file(MANIFEST, first + '\n')
    manifest = read_text(MANIFEST)
    remove(MANIFEST)  # if manifest-removed-in-recovery
    replace_file(MANIFEST, manifest)  # if rewrites-manifest
    start_log(last(read_lines(MANIFEST)))


def remove_unlisted(series: str) -> None:
    for name in list_files(series):
        if not contains(read_lines(MANIFEST), name):
            note('removing the orphan ' + name)
            remove(name)


def store(record: str) -> None:
    append_log(record)
    if not is_due():  # if sealed-segment-not-synced
        sync_log()
    sync_log()  # unless sealed-segment-not-synced


def maintain() -> None:
    rotate()
    if count(read_lines(MANIFEST)) > MERGE_EVERY:
        merge()


def rotate() -> None:
    name = next_name(SEGMENT)
    manifest = read_text(MANIFEST) + name + '\n'
    note('rotating to ' + name)
    start_log(name)  # unless manifest-before-segment
    write_synced(MANIFEST, manifest)  # if manifest-rewritten-in-place
    save_manifest(manifest)  # unless manifest-rewritten-in-place
    start_log(name)  # if manifest-before-segment


def save_manifest(manifest: str) -> None:
    temporary = temporary_name(MANIFEST)
    write_file(temporary, manifest)
    sync_file(temporary)  # unless manifest-not-synced
    rename(temporary, MANIFEST)
    sync_folder()


def merge() -> None:
    sealed = all_but_last(read_lines(MANIFEST))
    merged = next_name(MERGED)
    manifest = merged + '\n' + last(read_lines(MANIFEST)) + '\n'
    allow_writes()
    note('merging segments into ' + merged)
    replace_file(MANIFEST, manifest)  # if manifest-before-merged-segment
    write_file(merged, latest_records(sealed))
    sync_file(merged)  # unless merged-segment-synced-late
    sync_folder()
    for name in sealed:  # if segments-removed-before-manifest
        remove(name)
    replace_file(MANIFEST, manifest)  # unless manifest-before-merged-segment
    for name in sealed:  # unless segments-removed-before-manifest
        remove(name)
    sync_file(merged)  # if merged-segment-synced-late

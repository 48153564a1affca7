# frozen_string_literal: true

module FtestHarvest
  # Reports a request's statements to SQLite, and the rows before its first write. Only that connection sees uncommitted rows.
  module Sqlite
    # The first two are the limits of a case.
    ROWS_OF_TABLE_MAX = 20_000
    COPY_LENGTH_MAX = 8 * (2**20)
    STATEMENTS_MAX = 1000
    STATEMENT_LENGTH_MAX = 2**14

    MAY_WRITE = %r{\A(?:\s|--[^\n]*\n|/\*(?:(?!\*/).)*\*/)*(?:INSERT|UPDATE|DELETE|REPLACE|WITH)\b}im.freeze

    # For each request in progress, its use of each SQLite database.
    USES = {}

    class << self
      # SQLite calls it before each statement runs.
      def note(connection, database, sql)
        return if Thread.current[:ftest_copies_sqlite]

        text = sql.dup.force_encoding('UTF-8').scrub
        may_write = MAY_WRITE.match?(text)
        USES.values.each do |uses|
          use = uses[database] ||= { statements: [] }
          use[:data] = USES.size > 1 ? 'overlap' : use[:data] || copy(connection) if may_write
          use[:statements] << text[0, STATEMENT_LENGTH_MAX] if use[:statements].size < STATEMENTS_MAX * (may_write ? 2 : 1)
        end
      end

      private

      def copy(connection)
        Thread.current[:ftest_copies_sqlite] = true
        copy_with(->(sql) { connection.prepare(sql, &:to_a) })
      rescue SQLite3::Exception, JSON::GeneratorError
        'unreadable'
      ensure
        Thread.current[:ftest_copies_sqlite] = false
      end

      def copy_with(query)
        # A virtual table has no page.
        names = query.call("SELECT name FROM sqlite_master WHERE type = 'table' AND rootpage ORDER BY name").flatten
        counters = names.include?('sqlite_sequence') ? query.call('SELECT name, seq FROM sqlite_sequence').to_h : {}
        copy = { tables: [], sequences: {} }
        length = 0
        names.grep_v(/\Asqlite_/).each do |name|
          described = query.call("PRAGMA table_info(#{quoted(name)})")
          columns = described.map { |column| column[1] }
          cells = columns.map { |column| text_of(quoted(column)) }.join(', ')
          rows = query.call("SELECT #{cells} FROM #{quoted(name)} LIMIT #{ROWS_OF_TABLE_MAX + 1}")
          length += JSON.generate(rows).size
          return 'size' if rows.size > ROWS_OF_TABLE_MAX || length > COPY_LENGTH_MAX

          copy[:tables] << { name: name, columns: columns, rows: rows }
          copy[:sequences][name] = [counters.fetch(name, 0), *ids_of(described, rows), 0].max.to_s
        end
        copy
      end

      def ids_of(described, rows)
        keys = described.each_index.select { |index| described[index][5].positive? }
        keys.one? ? rows.map { |row| row[keys.first] }.grep(/\A\d{1,18}\z/).map(&:to_i) : []
      end

      def quoted(name)
        "\"#{name.gsub('"', '""')}\""
      end

      def text_of(column)
        "CASE typeof(#{column}) WHEN 'blob' THEN '\\x' || lower(hex(#{column})) WHEN 'real' THEN quote(#{column}) " \
          "ELSE CAST(#{column} AS TEXT) END"
      end
    end

    # Traces each new connection. An application's own trace replaces this one.
    module Tracing
      def initialize(file, *)
        database = ['', ':memory:'].include?(file.to_s) ? object_id : file.to_s
        super
        trace { |sql| Sqlite.note(self, database, sql) } unless closed?
      end
      ruby2_keywords :initialize if respond_to?(:ruby2_keywords, true)
    end
  end
end

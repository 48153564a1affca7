# frozen_string_literal: true

# The adapter for Rails. docs/reference/harvest.md has the protocol. It watches the dispatch to a controller, which integration
# tests and controller tests have in common. A test's cookies are encrypted with another secret, so the session itself is kept.
module FtestHarvest
  # A test may clear the environment.
  LOGS = ENV['FTEST_HARVEST_LOGS']
  CONTEXTS = ENV['FTEST_HARVEST_CONTEXTS']
  TESTS = ENV['FTEST_HARVEST_TESTS']

  class << self
    attr_accessor :test_name

    def write(event)
      path = File.join(LOGS, "#{Process.pid}.jsonl")
      File.write(path, "#{JSON.generate(event.merge(version: 1))}\n", mode: 'a', perm: 0o600)
    end

    def next_id
      @last_id = (@last_id || 0) + 1
    end

    def current_test
      example = RSpec.current_example if defined?(RSpec.current_example)
      example ? example.full_description : test_name
    end

    def headers_of(request)
      request.env.filter_map do |name, value|
        next unless name == 'CONTENT_TYPE' || (name.start_with?('HTTP_') && name != 'HTTP_VERSION')

        [name.delete_prefix('HTTP_').tr('_', '-').downcase, value.to_s] unless value.to_s.empty?
      end
    end

    # Returns the switches that the application has added to its configuration, such as one that a test environment turns off.
    def switches
      options = Rails::Railtie::Configuration.class_variable_get(:@@options)
      options.select { |_, value| [true, false].include?(value) }
    end

    def context_of(request, controller)
      {
        settings: switches,
        session: [Marshal.dump(request.session.to_hash.except('session_id', 'flash'))].pack('m0'),
        skipsCsrf: controller.respond_to?(:allow_forgery_protection) && !controller.allow_forgery_protection
      }
    end

    def report_sqlite
      return if @has_reported_sqlite || !defined?(ActiveRecord::ConnectionAdapters::SQLite3Adapter)

      @has_reported_sqlite = true
      write(event: 'sqlite', place: sqlite_place)
    end

    # An environment's section without such a line inherits an earlier one.
    def sqlite_place
      return 'DATABASE_URL' if ENV['DATABASE_URL']&.start_with?('sqlite')

      file = Rails.application.paths['config/database'].existent.first if Rails.application
      lines = file ? File.readlines(file, mode: 'rb') : []
      start = lines.index { |line| line.start_with?("#{Rails.env}:") } || lines.size
      section = (start + 1...lines.size).take_while { |index| !lines[index].match?(/\A\w/) }
      found = [*section, *0...start].find { |index| lines[index].match?(/\A\s*(?:adapter|url):.*sqlite/) }
      found ? "#{file}:#{found + 1}" : 'ActiveRecord'
    end

    # A forked process has its own file.
    def report_variables
      values = ENV.to_h.transform_values { |value| value.dup.force_encoding('UTF-8').scrub }
      write(event: 'variables', values: values) unless @reported == [Process.pid, values]
      @reported = [Process.pid, values]
    end

    # Takes the name of a class or a module, and yields it once its definition begins.
    def on_definition(name)
      name_of = Module.instance_method(:name)
      trace = TracePoint.new(:class) do |point|
        next unless name_of.bind(point.self).call == name

        trace.disable
        yield point.self
      end
      trace.enable
    end
  end

  # Records the requests of a suite.
  module Recording
    def dispatch(name, request, response)
      return super if request.env['ftest.is_recording']

      FtestHarvest.report_sqlite
      FtestHarvest.report_variables
      id = FtestHarvest.next_id
      body = request.raw_post.to_s
      FtestHarvest.write(
        event: 'begin', id: id, test: FtestHarvest.current_test, method: request.method, path: request.original_fullpath,
        headers: FtestHarvest.headers_of(request), context: FtestHarvest.context_of(request, self),
        timeMs: (Time.now.to_f * 1000).to_i
      )
      Sqlite::USES[id] = {}
      status = 500
      begin
        request.env['ftest.is_recording'] = true
        super.tap { status = self.response.status }
      ensure
        request.env.delete('ftest.is_recording')
        FtestHarvest.write(
          event: 'end', id: id, status: status, route: "#{controller_path}##{name}", body: [body].pack('m0'),
          sqlite: Sqlite::USES.delete(id).values
        )
      end
    end
  end

  # Restores a request's context in a server.
  module Replaying
    def dispatch(name, request, response)
      key = request.env['HTTP_X_FTEST_CONTEXT']
      return super unless key&.match?(/\A\h+\z/)

      context = JSON.parse(File.read(File.join(CONTEXTS, key)))
      context['settings'].each { |switch, value| Rails.application.config.public_send("#{switch}=", value) }
      Marshal.load(context['session'].unpack1('m0')).each { |field, value| request.session[field] = value }
      define_singleton_method(:protect_against_forgery?) { false } if context['skipsCsrf']
      super
    end
  end

  # Lets a replayed request skip a middleware that rejects it, because tests use plain HTTP and hosts such as test.host.
  module Skipping
    def call(env)
      env.key?('HTTP_X_FTEST_CONTEXT') ? @app.call(env) : super
    end
  end

  # Notes the name of the running test of Minitest.
  module TestNames
    def run(*)
      FtestHarvest.test_name = "#{self.class}##{name}"
      super
    end
  end

  # Leaves out the tests of Minitest that ftest has not asked for.
  module Selection
    def runnable_methods
      super.select { |method| JSON.parse(TESTS).include?("#{self}##{method}") }
    end
  end

  # Appends the calling frames to each SQL statement, as a comment from which a finding gets its source lines. A SELECT gets it
  # behind the query cache, which would otherwise take equal statements for different ones.
  module StackTags
    FRAMES_MAX = 8

    # Statements get their tags only once this file exists.
    SWITCH = ENV['FTEST_STACK_TAGS']

    # MySQL takes a comment after the last semicolon for another statement.
    def self.tagged(sql)
      return sql if sql.include?('/*ftest-stack ') || !File.exist?(SWITCH)

      own = caller_locations.select { |frame| frame.absolute_path&.start_with?("#{Dir.pwd}/") }
      frames = own.reject { |frame| frame.absolute_path.include?('/gems/') }.first(FRAMES_MAX)
      described = frames.map { |frame| [frame.absolute_path, frame.lineno, 1, frame.base_label] }
      "#{sql.rstrip.chomp(';')} /*ftest-stack #{JSON.generate(described).unpack1('H*')}*/"
    end

    private

    def select(sql, *rest, **keywords)
      super(sql.is_a?(String) ? StackTags.tagged(sql) : sql, *rest, **keywords)
    end

    def to_sql_and_binds(*)
      sql, *rest = super
      [sql.match?(/\A(?:INSERT|UPDATE|DELETE)\b/) ? StackTags.tagged(sql) : sql, *rest]
    end
  end

  if StackTags::SWITCH
    on_definition('ActiveRecord::ConnectionAdapters::AbstractAdapter') { |adapter| adapter.prepend(StackTags) }
  end

  if LOGS
    require_relative 'sqlite'
    on_definition('SQLite3::Database') { |database| database.prepend(Sqlite::Tracing) }
    on_definition('ActionController::Metal') { |controller| controller.prepend(Recording) }
    on_definition('Minitest::Test') { |test| test.prepend(TestNames) }
    on_definition('Minitest::Test') { |test| test.singleton_class.prepend(Selection) } if TESTS
  elsif CONTEXTS
    on_definition('ActionController::Metal') { |controller| controller.prepend(Replaying) }
    on_definition('ActionDispatch::HostAuthorization') { |middleware| middleware.prepend(Skipping) }
    on_definition('ActionDispatch::SSL') { |middleware| middleware.prepend(Skipping) }
  end
end

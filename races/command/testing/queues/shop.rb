# The routes and the task for Sidekiq. Run as a script, it is the HTTP server.

require 'pg'
require 'sidekiq'

$stdout.sync = true
Redis.silence_deprecations = true if defined?(Redis) && Redis.respond_to?(:silence_deprecations=)
Sidekiq.configure_server { |config| config.on(:startup) { puts 'ready' } }

def with_database
  db = PG.connect(ENV.fetch('DATABASE_URL'))
  yield db
ensure
  db&.close
end

class Credit
  include Sidekiq::Worker

  def perform(id, amount)
    with_database { |db| ENV['FIXED'] == 'true' ? credit_once(db, id, amount) : credit_each_time(db, id, amount) }
  end

  private

  def credit_each_time(db, id, amount)
    db.exec_params('INSERT INTO ledger (order_id, amount) VALUES ($1, $2)', [id, amount])
    db.exec_params('UPDATE accounts SET balance = balance + $1 WHERE id = 1', [amount])
  end

  def credit_once(db, id, amount)
    db.transaction do
      inserted = db.exec_params(
        'INSERT INTO ledger (order_id, amount, idempotency_key) VALUES ($1, $2, $1) ON CONFLICT DO NOTHING', [id, amount]
      )
      db.exec_params('UPDATE accounts SET balance = balance + $1 WHERE id = 1', [amount]) if inserted.cmd_tuples == 1
    end
  end
end

unless Sidekiq.server?
  require 'webrick'

  server = WEBrick::HTTPServer.new(BindAddress: '0.0.0.0', Port: ENV.fetch('PORT'))
  server.mount_proc('/orders') do |_, response|
    with_database { |db| db.exec('INSERT INTO orders (id, amount) VALUES (1, 10) ON CONFLICT DO NOTHING') }
    Credit.perform_async(1, 10)
    response.body = '{}'
  end
  server.mount_proc('/balance') do |_, response|
    balance = with_database { |db| db.exec('SELECT balance FROM accounts').getvalue(0, 0) }
    response.body = JSON.generate(balance: balance.to_i)
  end
  server.start
end

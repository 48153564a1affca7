# A controller test that sets its session, and an integration test.
ENV['RAILS_ENV'] ||= 'test'
require_relative 'project'
require 'minitest/autorun'
require 'action_controller/test_case'

Counter.connection.execute(File.read("#{__dir__}/../schema.sql")) if Counter.connection.adapter_name == 'SQLite'

module InTransaction
  def before_setup
    Counter.connection.begin_transaction(joinable: false)
    Counter.create!(id: 7, total: 100, owner: 'ann')
    super
  end

  def after_teardown
    super
    Counter.connection.rollback_transaction
  end
end

class CountersControllerTest < ActionController::TestCase
  include InTransaction

  test 'update' do
    @routes = Project.routes
    patch :update, params: { id: 7, amount: 5 }, session: { user: 'ann' }
    assert_response :ok
  end
end

class CountersTest < ActionDispatch::IntegrationTest
  include InTransaction

  test 'destroy' do
    delete '/counters/7'
    assert_response :no_content
  end
end

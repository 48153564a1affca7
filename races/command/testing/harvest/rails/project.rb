# A whole Rails application.
require 'rails'
require 'active_record'
require 'action_controller/railtie'

class Project < Rails::Application
  config.eager_load = false
  config.hosts = Rails.env.test? ? [] : ['shop.example.com']
  config.force_ssl = !Rails.env.test?
  config.logger = Logger.new(nil)
  config.secret_key_base = "only-for-#{Rails.env}"
  config.action_controller.allow_forgery_protection = !Rails.env.test?
end
Project.initialize!
Project.routes.draw { resources :counters, only: %i[update destroy] }
ActiveRecord::Base.establish_connection(ENV.fetch('DATABASE_URL'))

class Counter < ActiveRecord::Base; end

class CountersController < ActionController::Base
  protect_from_forgery with: :exception

  def update
    counter = Counter.find_by!(id: params[:id], owner: session[:user])
    counter.update!(total: counter.total + params.require(:amount).to_i)
    head :ok
  end

  def destroy
    Counter.find(params[:id]).destroy
    head :no_content
  end
end

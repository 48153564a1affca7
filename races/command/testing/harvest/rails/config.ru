require_relative 'project'

run Project

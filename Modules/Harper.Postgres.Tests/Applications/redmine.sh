# Redmine's steps for PackagedApplicationSpecs: a project, issues, time entries, search and pages.
export RAILS_ENV=production REDMINE_LANG=en SECRET_KEY_BASE=only-for-this-spec SCHEMA=$WORK/schema.rb
if [ "$1" = install ]; then
  # Redmine writes into its own folder. The package's links lead to the system's configuration.
  cp -r "$APP/usr/share/redmine/." .
  rm Gemfile.lock instances config/database.yml
  mkdir -p instances/default/{config,log,tmp}
  echo "production: {adapter: postgresql, database: $PGDATABASE}" >instances/default/config/database.yml
  echo "gem 'pg'" >Gemfile.local
  quietly ruby bin/rake db:migrate
  ruby -W0 bin/rake redmine:load_default_data
  return
fi

ruby -W0 bin/rails runner - "$1" <<'END'
ActionMailer::Base.perform_deliveries = false
User.current = user = User.find_by!(login: 'admin')
if ARGV[0] == 'write'
  Setting.notified_events = []
  project = Project.create!(name: 'Atlas', identifier: 'atlas')
  parent = Issue.create!(project: project, tracker: Tracker.first, author: user, subject: 'Rivers are missing')
  child = Issue.create!(project: project, tracker: Tracker.first, author: user, subject: 'Draw the Nile', parent_issue_id: parent.id)
  child.reload.init_journal(user, 'The longest of the rivers')
  child.update!(done_ratio: 50)
  TimeEntry.create!(issue: child, user: user, author: user, hours: 1.5, spent_on: Date.today, activity: TimeEntryActivity.first)
else
  p Issue.order(:id).map { |issue| [issue.subject, issue.done_ratio, issue.total_spent_hours] }
  browser = ActionDispatch::Integration::Session.new(Rails.application)
  %w[/projects/atlas /issues?group_by=tracker /issues/1 /issues/gantt /time_entries /activity /search?q=rivers].each do |page|
    puts "#{page} #{browser.get(page)} #{browser.response.body.include?('Nile')}"
    abort "#{page} failed" unless browser.response.ok?
  end
end
END

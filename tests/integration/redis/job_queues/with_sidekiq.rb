# Arguments: `work PORT`, or `feed PORT`.
role, port = ARGV
ENV["REDIS_URL"] = "redis://127.0.0.1:#{port}"
require "sidekiq/cli" if role == "work"
require "sidekiq"

Redis.silence_deprecations = true if defined?(Redis)

class Note
  include Sidekiq::Worker

  def perform(number)
    File.write("ran", "#{number}\n", mode: "a")
  end
end

if role == "work"
  # Sidekiq requires the file that defines the jobs. Marking this file as loaded keeps it from running again.
  $LOADED_FEATURES << File.expand_path(__FILE__)
  Sidekiq::CLI.instance.parse(["--require", File.expand_path(__FILE__), "--concurrency", "4"])
  Sidekiq::CLI.instance.run
else
  (0..).each do |number|
    break if File.exist?("enough")

    sleep 0.05
    Note.perform_async(number)
    File.write("acknowledged", "#{number}\n", mode: "a")
  rescue StandardError => e
    warn e.inspect
  end
end

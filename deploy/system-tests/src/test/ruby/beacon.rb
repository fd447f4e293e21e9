# An xmpp4r component with the library's defaults; see BeaconProgram.java. The library answers no request by itself.
require "xmpp4r"

port, domain, user, machine = ARGV
component = Jabber::Component.new(domain)
component.on_exception { exit!(1) }
component.add_iq_callback do |request|
  component.send(request.answer(false).set_type(:result)) if request.type == :get && request.to.node == "service"
end
component.connect("127.0.0.1", Integer(port))
component.auth(ENV.fetch("SECRET"))
term = "#{machine} #{(Time.now.to_f * 1000).to_i}"
loop do
  component.send(Jabber::Message.new(user, term).set_type(:headline).set_from(domain))
  sleep 0.2
end

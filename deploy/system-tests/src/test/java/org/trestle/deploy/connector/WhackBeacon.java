package org.trestle.deploy.connector;

import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.jivesoftware.whack.ExternalComponentManager;
import org.xmpp.component.AbstractComponent;
import org.xmpp.component.ComponentException;
import org.xmpp.packet.Message;

/** A Whack component with the library's defaults, which connects again by itself; see {@link BeaconProgram}. */
final class WhackBeacon extends AbstractComponent {
    private final String machine;
    private volatile String term;

    private WhackBeacon(String machine) {
        this.machine = machine;
    }

    public static void main(String[] arguments) throws ComponentException {
        String[] nameAndParent = arguments[1].split("\\.", 2);
        ExternalComponentManager manager =
                new ExternalComponentManager("127.0.0.1", Integer.parseInt(arguments[0]), false);
        manager.setServerName(nameAndParent[1]);
        manager.setSecretKey(nameAndParent[0], System.getenv("SECRET"));
        WhackBeacon beacon = new WhackBeacon(arguments[3]);
        manager.addComponent(nameAndParent[0], beacon);
        Executors.newSingleThreadScheduledExecutor()
                .scheduleWithFixedDelay(
                        () -> beacon.announce(arguments[1], arguments[2]), 0, 200, TimeUnit.MILLISECONDS);
    }

    private void announce(String domain, String user) {
        String current = term;
        if (current != null) {
            Message message = new Message();
            message.setType(Message.Type.headline);
            message.setFrom(domain);
            message.setTo(user);
            message.setBody(current);
            send(message);
        }
    }

    @Override
    public void postComponentStart() {
        term = machine + " " + System.currentTimeMillis();
    }

    @Override
    public void preComponentShutdown() {
        term = null;
    }

    @Override
    public String getName() {
        return "beacon";
    }

    @Override
    public String getDescription() {
        return getName();
    }
}

package org.trestle.deploy.connector;

import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import rocks.xmpp.addr.Jid;
import rocks.xmpp.core.XmppException;
import rocks.xmpp.core.session.XmppSession;
import rocks.xmpp.core.stanza.model.Message;
import rocks.xmpp.extensions.component.accept.ExternalComponent;

/**
 * A Babbler component with the library's defaults, which waits 5 s for each step of its login; see {@link BeaconProgram}. It exits when
 * its stream ends, because the library would pause for up to five minutes before it connects again.
 */
final class BabblerBeacon {
    private BabblerBeacon() {}

    public static void main(String[] arguments) {
        ExternalComponent component = ExternalComponent.create(
                arguments[1], System.getenv("SECRET"), "127.0.0.1", Integer.parseInt(arguments[0]));
        try {
            component.connect();
        } catch (XmppException timeout) {
            Runtime.getRuntime().halt(1);
        }
        String term = arguments[3] + " " + System.currentTimeMillis();
        Executors.newSingleThreadScheduledExecutor()
                .scheduleWithFixedDelay(
                        () -> {
                            if (component.getStatus() != XmppSession.Status.AUTHENTICATED) {
                                Runtime.getRuntime().halt(1);
                            }
                            component.send(new Message(Jid.of(arguments[2]), Message.Type.HEADLINE, term));
                        },
                        0,
                        200,
                        TimeUnit.MILLISECONDS);
    }
}

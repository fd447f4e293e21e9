package org.trestle.deploy.hostile;

import static org.trestle.deploy.hostile.BystanderFeatures.pubsub;

import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.client.RawClient;

/** The {@link Abuse}s of another server, for which subdomains and user names cost nothing. */
final class RemoteAbuses {
    /** The parent of the hostile server's domains. Its route leads to a {@link MockRemoteServer}. */
    static final String DOMAIN = "hostile.test";

    private static final String ROOM_SERVICE = "conference." + ProcessCluster.DOMAIN;

    /** Remote occupants stay in this room until their server removes them or the operator destroys it. */
    static final String ROOM = "invaded@" + ROOM_SERVICE;

    private static final String TEXT = "x".repeat(60_000);

    private RemoteAbuses() {}

    /** Sends messages and subscription requests to an offline user, reads large items, and leaves a stanza incomplete. */
    static void floodAccounts(HostileVisitor visitor) {
        String offline = Abuse.OFFLINE_USER + "@" + ProcessCluster.DOMAIN;
        visitor.repeat(30, subdomain -> {
            String domain = "s" + subdomain + "." + DOMAIN;
            RawClient stream = visitor.connectAsServer(domain, ProcessCluster.DOMAIN);
            visitor.repeat(20, user -> {
                String from = " from='u" + user + "@" + domain + "'";
                stream.write("<iq type='get' id='q'" + from + " to='" + BystanderFeatures.PUBLISHER + "'>"
                        + pubsub("<items node='pictures'/>") + "</iq>"
                        + "<presence type='subscribe'" + from + " to='" + offline + "'/>"
                        + "<message type='chat'" + from + " to='" + offline + "'><body>" + TEXT + "</body></message>");
            });
            stream.write("<message><body>" + TEXT.repeat(4));
        });
    }

    /** Fills a room with occupants that have a large presence, each of which the room sends to all others. */
    static void fillRoom(HostileVisitor visitor) {
        visitor.repeat(1, once -> {
            RawClient owner = visitor.loginAsAccomplice();
            owner.write("<presence to='" + ROOM + "/owner'/>");
            owner.await("<presence");
            owner.discardInput();
            RawClient stream = visitor.connectAsServer(DOMAIN, ROOM_SERVICE);
            visitor.repeat(300, user -> {
                String from = " from='u" + user + "@" + DOMAIN + "/r'";
                stream.write("<presence" + from + " to='" + ROOM + "/u" + user + "'><status>"
                        + TEXT.substring(0, 2_000) + "</status></presence>"
                        + "<message type='groupchat'" + from + " to='" + ROOM + "'><body>spam</body></message>");
            });
        });
    }
}

package org.trestle.deploy.hostile;

import static org.trestle.deploy.hostile.HostileVisitor.Identity.ACCOUNT;
import static org.trestle.deploy.hostile.HostileVisitor.Identity.ANONYMOUS;
import static org.trestle.deploy.hostile.HostileVisitor.Identity.GUEST;
import static org.trestle.deploy.hostile.HostileVisitor.Identity.UNAUTHENTICATED;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Consumer;
import org.trestle.deploy.hostile.HostileVisitor.Identity;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.client.RawClient;

/** The ways in which a {@link HostileVisitor} tries to make a node store, queue or log without bound. */
enum Abuse {
    DETACHED_BACKLOGS(Abuse::fillDetachedSessions, ANONYMOUS, GUEST, ACCOUNT),
    UNREAD_OUTPUT(Abuse::fillSessionsThatDoNotRead, ANONYMOUS, GUEST, ACCOUNT),
    LARGE_ROOM_PRESENCE(Abuse::enlargePresenceInRooms, ANONYMOUS, GUEST, ACCOUNT),
    PERSISTENT_ROOMS(Abuse::leaveRoomsBehind, ANONYMOUS, GUEST, ACCOUNT),
    DIRECTED_PRESENCE(Abuse::sendDirectedPresence, ANONYMOUS, GUEST, ACCOUNT),
    OFFLINE_MESSAGES(Abuse::fillOfflineStore, ANONYMOUS, GUEST),
    INCOMPLETE_STANZAS(Abuse::holdIncompleteStanzas, ANONYMOUS, GUEST, ACCOUNT),
    LARGE_READS(FeatureAbuses::readLargeItems, ANONYMOUS, GUEST, ACCOUNT),
    LARGE_READS_BY_LINK(FeatureAbuses::readLargeItems, Identity.LINK_GUEST),
    ARCHIVE_QUERIES(FeatureAbuses::queryArchives, ANONYMOUS, GUEST, ACCOUNT),
    LARGE_PROFILE(FeatureAbuses::fillProfile, ACCOUNT),
    ACCOUNT_DATA(FeatureAbuses::growAccountData, ACCOUNT),
    SILENT_SERVERS(FeatureAbuses::writeToSilentServers, ACCOUNT),
    CALL_FLOOD(FeatureAbuses::floodCalls, ACCOUNT),
    PUBSUB_NOTIFICATIONS(FeatureAbuses::multiplyNotifications, ACCOUNT),
    EVERY_REQUEST(FeatureAbuses::repeatEveryRequest, ANONYMOUS, GUEST, ACCOUNT),
    REMOTE_FLOOD(RemoteAbuses::floodAccounts, Identity.REMOTE),
    REMOTE_OCCUPANTS(RemoteAbuses::fillRoom, Identity.REMOTE),
    FAILED_LOGINS(Abuse::failToAuthenticate, UNAUTHENTICATED),
    STALLED_TRANSFERS(FeatureAbuses::stallTransfers, UNAUTHENTICATED),
    PIPELINED_REQUESTS(Abuse::pipelineRequests, UNAUTHENTICATED),
    WEBSOCKET_PINGS(Abuse::floodWithPings, UNAUTHENTICATED),
    MALFORMED_REQUESTS(Abuse::sendMalformedRequests, UNAUTHENTICATED),
    IDLE_CONNECTIONS(Abuse::holdIdleConnections, UNAUTHENTICATED),
    GATEWAY_FLOOD(ServiceAbuses::floodAsGateway, Identity.GATEWAY),
    MEETING_FLOOD(ServiceAbuses::floodMeeting, ANONYMOUS);

    /** An account that is offline while hostile visitors write to it. */
    static final String OFFLINE_USER = "dave";

    private static final String ROOMS = "@conference." + ProcessCluster.DOMAIN;
    private static final String TEXT = "x".repeat(60_000);

    private final Consumer<HostileVisitor> action;
    private final List<Identity> identities;

    Abuse(Consumer<HostileVisitor> action, Identity... identities) {
        this.action = action;
        this.identities = List.of(identities);
    }

    List<Identity> identities() {
        return identities;
    }

    void run(HostileVisitor visitor) {
        action.accept(visitor);
    }

    private static void fillDetachedSessions(HostileVisitor visitor) {
        List<RawClient> sessions = visitor.login(100);
        visitor.repeat(sessions.size(), index -> {
            try (RawClient session = sessions.get(index)) {
                // The short resumption timeout only shortens the test's wait for the baseline.
                session.write("<enable xmlns='urn:xmpp:sm:3' resume='true' max='20'/>");
                session.await("<enabled|<failed");
            }
        });
        sendThreeMegabytesToEach(visitor, sessions);
    }

    private static void fillSessionsThatDoNotRead(HostileVisitor visitor) {
        List<RawClient> sessions = visitor.login(100);
        sendThreeMegabytesToEach(visitor, sessions);
        sendThreeMegabytesToEach(visitor, sessions);
    }

    private static void sendThreeMegabytesToEach(HostileVisitor visitor, List<RawClient> sessions) {
        visitor.repeat(sessions.size(), index -> {
            RawClient sender = visitor.loginAsSender();
            sender.write(("<message type='headline' to='" + sessions.get(index).jid() + "'><body>" + TEXT
                            + "</body></message>")
                    .repeat(50));
        });
    }

    private static void enlargePresenceInRooms(HostileVisitor visitor) {
        visitor.repeat(10, session -> {
            RawClient client = visitor.loginAsSender();
            String prefix = visitor.uniqueName();
            visitor.repeat(230, room -> client.write(join(prefix + room)));
            visitor.repeat(
                    230,
                    room -> client.write("<presence to='" + prefix + room + ROOMS + "/nick'><status>" + TEXT
                            + "</status></presence>"));
        });
    }

    private static void leaveRoomsBehind(HostileVisitor visitor) {
        visitor.repeat(200, index -> {
            try (RawClient client = visitor.login()) {
                String room = visitor.uniqueName();
                client.write(join(room));
                client.await("<presence");
                client.write("<iq type='set' id='configure' to='" + room + ROOMS + "'>"
                        + "<query xmlns='http://jabber.org/protocol/muc#owner'><x xmlns='jabber:x:data' type='submit'>"
                        + "<field var='muc#roomconfig_persistentroom'><value>1</value></field></x></query></iq>");
                client.await("id=.configure");
                for (int message = 0; message < 10; message++) {
                    client.write("<message type='groupchat' id='m" + message + "' to='" + room + ROOMS + "'><body>"
                            + TEXT + "</body></message>");
                    client.await("id=.m" + message);
                }
            }
        });
    }

    private static String join(String room) {
        return "<presence to='" + room + ROOMS + "/nick'><x xmlns='http://jabber.org/protocol/muc'/></presence>";
    }

    private static void sendDirectedPresence(HostileVisitor visitor) {
        visitor.repeat(100, session -> {
            RawClient client = visitor.loginAsSender();
            client.write("<presence><status>" + TEXT.repeat(4) + "</status></presence>");
            String address = visitor.uniqueName() + "@" + ProcessCluster.DOMAIN + "/" + "r".repeat(900);
            visitor.repeat(1_000, index -> client.write("<presence to='" + address + index + "'/>"));
        });
    }

    private static void fillOfflineStore(HostileVisitor visitor) {
        String to = OFFLINE_USER + "@" + ProcessCluster.DOMAIN;
        visitor.repeat(20, session -> {
            RawClient client = visitor.loginAsSender();
            client.write("<presence type='subscribe' to='" + to + "'/>");
            String body = session % 2 == 0 ? TEXT : "spam";
            client.write(("<message type='chat' to='" + to + "'><body>" + body + "</body></message>").repeat(30));
        });
    }

    private static void holdIncompleteStanzas(HostileVisitor visitor) {
        visitor.repeat(1_200, index -> visitor.loginAsSender().write("<message><body>" + TEXT.repeat(4)));
    }

    /** Guesses passwords, tries to register, starts BOSH sessions, and asks the TURN relay for allocations. */
    private static void failToAuthenticate(HostileVisitor visitor) {
        String session = "<body xmlns='http://jabber.org/protocol/httpbind' rid='1' to='" + ProcessCluster.DOMAIN
                + "' wait='10' hold='1' ver='1.6' xmlns:xmpp='urn:xmpp:xbosh' xmpp:version='1.0'/>";
        // An Allocate request without attributes (RFC 8656 section 7.1), which the relay answers with a challenge.
        byte[] allocations = HexFormat.of().parseHex(("000300002112a442" + "01".repeat(12)).repeat(100));
        visitor.repeat(300, index -> {
            try (RawClient guess = visitor.connectToClientPort();
                    RawClient registration = visitor.connectToClientPort();
                    RawClient relay = visitor.connectToRelay();
                    RawClient web = visitor.connectToWebPort()) {
                relay.write(allocations);
                web.write("POST /http-bind HTTP/1.1\r\nHost: localhost\r\nContent-Length: " + session.length()
                        + "\r\n\r\n" + session);
                registration.openStream(ProcessCluster.DOMAIN);
                registration.write("<iq type='set' id='r'><query xmlns='jabber:iq:register'><username>u" + index
                        + "</username><password>secret</password></query></iq>");
                guess.openStream(ProcessCluster.DOMAIN);
                guess.write(RawClient.plainAuth("erin", "guess" + index));
                guess.await("<failure");
            }
        });
    }

    private static void pipelineRequests(HostileVisitor visitor) {
        String requests = "GET /api/openapi.json HTTP/1.1\r\nHost: localhost\r\n\r\n".repeat(500);
        visitor.repeat(400, index -> visitor.connectToWebPort().write(requests));
    }

    private static void floodWithPings(HostileVisitor visitor) {
        // A masked ping frame with the largest payload that RFC 6455 allows, and a masking key of zero.
        byte[] pings = ("\u0089\u00fd\0\0\0\0" + "p".repeat(125)).repeat(8_000).getBytes(StandardCharsets.ISO_8859_1);
        visitor.repeat(20, index -> {
            RawClient client = visitor.connectToWebPort();
            client.write(
                    "GET /xmpp-websocket HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                            + "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Version: 13\r\n"
                            + "Sec-WebSocket-Protocol: xmpp\r\n\r\n");
            client.await("HTTP/1.1 101");
            visitor.repeat(400, burst -> client.write(pings));
        });
    }

    private static void sendMalformedRequests(HostileVisitor visitor) {
        List<String> requests = List.of(
                "GET /%zz?%ff=% HTTP/1.1\r\nHost: localhost\r\n\r\n",
                "GET /xmpp-websocket?token=%% HTTP/1.1\r\nHost: [\r\nUpgrade: websocket\r\n\r\n",
                "GET /metrics HTTP/1.1\r\nHost: localhost\r\nAuthorization: Basic !!!\r\n\r\n",
                "POST /http-bind HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n\r\n<body <<<",
                "POST /api/join HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n{[",
                "POST /http-bind HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n");
        visitor.repeat(3_000, index -> {
            try (RawClient client = visitor.connectToWebPort()) {
                client.write(visitor.pick(requests));
                client.await("HTTP/1.1");
            }
        });
    }

    private static void holdIdleConnections(HostileVisitor visitor) {
        visitor.repeat(1_500, index -> {
            visitor.connectToClientPort().write("<stream:stream to='" + "a".repeat(15_000));
            visitor.connectToWebPort()
                    .write("POST /http-bind HTTP/1.1\r\nHost: localhost\r\nContent-Length: 16000\r\n\r\n"
                            + "b".repeat(15_000));
        });
    }
}

package org.trestle.deploy.hostile;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.deploy.hostile.BystanderFeatures.iq;
import static org.trestle.deploy.hostile.BystanderFeatures.pubsub;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.client.RawClient;

/** The {@link Abuse}s of the features that use the store, other servers, files and calls. */
final class FeatureAbuses {
    /** The parent of domains whose route leads to a socket of the test that never answers. */
    static final String SILENT_DOMAIN = "silent.test";

    /** The ID of the space in which hostile visitors meet. */
    static final String CALL_ID = "666000666";

    private static final String TEXT = "x".repeat(200_000);
    private static final Pattern HANDLER = Pattern.compile("\\| IQ (get|set) `(\\S+)` in `(\\S+)` \\((\\w+)");
    private static final Pattern SERVICE = Pattern.compile("\\| Service `(\\S+)`");

    private FeatureAbuses() {}

    /** Small requests that each load 400 KB. */
    static void readLargeItems(HostileVisitor visitor) {
        String requests = (iq("get", BystanderFeatures.PUBLISHER, pubsub("<items node='pictures'/>"))
                        + iq("get", BystanderFeatures.PUBLISHER, pubsub("<subscriptions/>")))
                .repeat(20);
        visitor.repeat(40, session -> visitor.loginAsSender().write(requests));
    }

    /** Fills the account's profile with nodes, and then makes the server load all of them. */
    static void fillProfile(HostileVisitor visitor) {
        String members = IntStream.range(0, 100)
                .mapToObj(i -> "<affiliation jid='" + i + "u".repeat(1000) + "@other.test' affiliation='member'/>")
                .collect(Collectors.joining());
        visitor.repeat(1, once -> {
            RawClient client = visitor.loginAsSender();
            visitor.repeat(
                    60,
                    node -> client.write(iq("set", null, pubsub("<create node='n" + node + "'/>"))
                            + iq(
                                    "set",
                                    null,
                                    "<pubsub xmlns='http://jabber.org/protocol/pubsub#owner'><affiliations node='n"
                                            + node + "'>" + members + "</affiliations></pubsub>")));
            client.write(iq("set", null, "<vCard xmlns='vcard-temp'><DESC>" + TEXT + "</DESC></vCard>"));
            client.write(iq("get", null, pubsub("<subscriptions/>")).repeat(100));
        });
    }

    /** A query with an index reads every earlier message. */
    static void queryArchives(HostileVisitor visitor) {
        String room = visitor.uniqueName() + "@conference." + ProcessCluster.DOMAIN;
        String queries = iq(
                        "set",
                        room,
                        "<query xmlns='urn:xmpp:mam:2'><set xmlns='http://jabber.org/protocol/rsm'><max>1</max><index>10000</index></set></query>")
                .repeat(64);
        visitor.repeat(1, once -> {
            RawClient writer = visitor.login();
            writer.write("<presence to='" + room + "/nick'/>");
            visitor.repeat(20, message -> {
                writer.write("<message type='groupchat' id='m" + message + "' to='" + room + "'><body>" + TEXT
                        + "</body></message>");
                writer.await("id=.m" + message);
            });
            writer.discardInput();
        });
        visitor.repeat(40, session -> visitor.loginAsSender().write(queries));
    }

    /** Adds contacts, blocked addresses, push registrations and upload slots. */
    static void growAccountData(HostileVisitor visitor) {
        visitor.repeat(1, once -> {
            RawClient client = visitor.loginAsSender();
            visitor.repeat(300, index -> {
                String address = visitor.uniqueName() + "@" + ProcessCluster.DOMAIN;
                client.write(iq(
                                "set",
                                null,
                                "<query xmlns='jabber:iq:roster'><item jid='" + address + "' name='" + "n".repeat(900)
                                        + "'/></query>")
                        + iq("set", null, "<block xmlns='urn:xmpp:blocking'><item jid='" + address + "'/></block>")
                        + iq(
                                "set",
                                null,
                                "<enable xmlns='urn:xmpp:push:0' jid='push." + SILENT_DOMAIN + "' node='" + index
                                        + "'/>")
                        + iq(
                                "get",
                                "upload." + ProcessCluster.DOMAIN,
                                "<request xmlns='urn:xmpp:http:upload:0' filename='a' size='1000000'/>"));
            });
        });
    }

    /** Subscribes many sessions to a node of the PubSub service, and publishes large items to it. */
    static void multiplyNotifications(HostileVisitor visitor) {
        String service = "pubsub." + ProcessCluster.DOMAIN;
        String node = " node='" + visitor.uniqueName() + "'";
        visitor.repeat(1, once -> {
            RawClient owner = visitor.login();
            owner.write(iq("set", service, pubsub("<create" + node + "/>")));
            owner.await("id=.q");
            owner.discardInput();
            visitor.repeat(30, session -> {
                RawClient subscriber = visitor.login();
                subscriber.write("<presence/>"
                        + iq("set", service, pubsub("<subscribe" + node + " jid='" + subscriber.jid() + "'/>")));
            });
            String item = "<item><value xmlns='urn:example'>" + TEXT + "</value></item>";
            visitor.repeat(
                    50,
                    index -> owner.write(iq("set", service, pubsub("<publish" + node + ">" + item + "</publish>"))));
        });
    }

    /**
     * Repeats each request that {@code handlers.md} lists. That file is generated from the handlers' declarations, so this
     * abuse includes future features.
     */
    static void repeatEveryRequest(HostileVisitor visitor) {
        StringBuilder requests = new StringBuilder("<inactive xmlns='urn:xmpp:csi:0'/><presence/>");
        String page =
                assertDoesNotThrow(() -> Files.readString(Path.of("../xmpp-server/src/test/resources/handlers.md")));
        List<MatchResult> handlers = HANDLER.matcher(page).results().toList();
        assertTrue(handlers.size() > 40, "handlers.md lists the handlers");
        for (MatchResult handler : handlers) {
            String to = handler.group(4).equals("server")
                    ? ProcessCluster.DOMAIN
                    : handler.group(4).equals("account") ? null : BystanderFeatures.PUBLISHER;
            requests.append(iq(handler.group(1), to, "<" + handler.group(2) + " xmlns='" + handler.group(3) + "'/>"));
        }
        SERVICE.matcher(page)
                .results()
                .forEach(service -> requests.append(iq(
                        "get",
                        service.group(1) + "." + ProcessCluster.DOMAIN,
                        "<query xmlns='http://jabber.org/protocol/disco#items'/>")));
        String burst =
                requests.append("<active xmlns='urn:xmpp:csi:0'/>").toString().repeat(20);
        visitor.repeat(10, session -> visitor.loginAsSender().write(burst));
    }

    /** Each subdomain takes a link and a queue. */
    static void writeToSilentServers(HostileVisitor visitor) {
        visitor.repeat(1, once -> {
            RawClient client = visitor.loginAsSender();
            visitor.repeat(
                    1_100,
                    index -> client.write("<message type='headline' to='user@d" + index + "." + SILENT_DOMAIN
                            + "'><body>" + (index < 80 ? TEXT : "") + "</body></message>"));
        });
    }

    /** Starts downloads and SOCKS5 handshakes from one address, and reads nothing. */
    static void stallTransfers(HostileVisitor visitor) {
        String requests = ("GET " + visitor.downloadPath() + " HTTP/1.1\r\nHost: localhost\r\nRange: bytes=0-\r\n\r\n")
                .repeat(20);
        visitor.useOneAddress();
        visitor.repeat(60, index -> visitor.connectToWebPort().write(requests));
        visitor.repeat(60, index -> visitor.connectToWebPort().write(new byte[] {5, 1, 0}));
    }

    /** Floods one call with chat, and then guesses the IDs of others. */
    static void floodCalls(HostileVisitor visitor) {
        visitor.repeat(4, session -> {
            RawClient client = visitor.login();
            String seat = BystanderFeatures.joinCall(client, CALL_ID);
            client.discardInput();
            client.write(("<message type='groupchat' to='" + seat.substring(0, seat.indexOf('/')) + "'><body>"
                            + "c".repeat(1_900) + "</body></message>")
                    .repeat(500));
            visitor.repeat(
                    200,
                    guess -> client.write(iq(
                            "set",
                            ProcessCluster.DOMAIN,
                            "<admit xmlns='urn:trestle:calls:0' call='" + (100_000 + guess) + "'/>")));
        });
    }
}

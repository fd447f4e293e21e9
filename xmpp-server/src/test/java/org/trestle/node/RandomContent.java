package org.trestle.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Text;
import org.trestle.server.Wire;

/** Fills a node through the protocol and the commands, up to the documented limits, and describes what its users then see. */
final class RandomContent {
    private static final String MUC = "http://jabber.org/protocol/muc";
    private static final String PUBSUB = "http://jabber.org/protocol/pubsub";
    private static final String SERVICE = "pubsub.example.com";
    private static final List<String> TEXTS =
            List.of("plain", "&lt;b&gt; &amp; &apos;&quot;", "Grüße 😀 مرحبا", "two&#10;lines&#9;tab", " spaces ");

    private static final int MAX_OFFLINE_ROWS = 200;
    private static final int MAX_LIST_ITEMS = 1_000;
    private static final int MAX_PEP_NODES = 500;
    private static final int MAX_HISTORY = 50;

    /** The depth of a stanza is limited to 100. */
    private static final int MAX_PAYLOAD_DEPTH = 99;

    /** Something that a user or an operator can see. {@code omission} is the name under which an export leaves it out, or empty. */
    record View(String name, String omission) {}

    private interface Reader {
        List<String> read(Viewer viewer) throws IOException;
    }

    private final Random random;
    private final Map<String, byte[]> files;
    private final Map<View, Reader> views = new LinkedHashMap<>();

    RandomContent(long seed, Map<String, byte[]> files) {
        this.random = new Random(seed);
        this.files = files;
    }

    void fill(NodeUnderTest node, int webPort) throws IOException {
        for (String user : List.of("alice", "bob", "carol", "dave", "jörg", "leaver", "resting")) {
            node.run("xmpp user add " + user + (user.equals("alice") ? " --admin" : ""));
        }
        try (StanzaClient alice = new StanzaClient(node, "alice");
                StanzaClient leaver = new StanzaClient(node, "leaver")) {
            // The offline messages are viewed first, because reading an archive discards them.
            fillMessages(alice, leaver);
            fillLists(alice);
            fillProfile(alice);
            fillRooms(node, alice, leaver);
            fillUploads(alice, webPort);
        }
        node.run("xmpp user del leaver");
        node.run("xmpp user disable resting");
        fillSettings(node);
    }

    private String text() {
        return TEXTS.get(random.nextInt(TEXTS.size()));
    }

    private static String repeat(int count, IntFunction<String> part) {
        return IntStream.range(0, count).mapToObj(part).collect(Collectors.joining());
    }

    private static String nested(int depth) {
        return "<d xmlns='urn:example'>" + "<d>".repeat(depth - 1) + "</d>".repeat(depth);
    }

    /** Returns the payloads that reach each limit of a stanza: depth, attributes, names, namespaces and size. */
    private static List<String> extremePayloads() {
        return List.of(
                nested(MAX_PAYLOAD_DEPTH),
                "<x xmlns='urn:example'" + repeat(63, i -> " a" + i + "=''") + "/>",
                "<x xmlns='urn:example'>" + repeat(1_017, i -> "<n" + i + "/>") + "</x>",
                "<" + "x".repeat(256) + " xmlns='urn:" + "n".repeat(252) + "'/>",
                "<x xmlns='urn:example'>" + "<a/>".repeat(65_300) + "</x>",
                "<x xmlns='urn:example'>" + "&lt;".repeat(65_300) + "</x>");
    }

    private String message(String type, String to, int number, String more) {
        return "<message type='%s' to='%s' id='m%d'><body>%d %s</body>%s</message>"
                .formatted(type, to, number, number, text(), more);
    }

    private void fillMessages(StanzaClient alice, StanzaClient leaver) throws IOException {
        // Those of a burst are stored within one millisecond. A message in flight may count twice against the quota.
        alice.send(repeat(
                MAX_OFFLINE_ROWS / 2,
                i -> message(
                        "chat",
                        "bob@example.com",
                        i,
                        random.nextInt(3) == 0 ? "<no-permanent-store xmlns='urn:xmpp:hints'/>" : "")));
        viewOfflineMessages("bob", MAX_OFFLINE_ROWS / 2, "");
        int many = MAX_OFFLINE_ROWS + 1 + random.nextInt(MAX_OFFLINE_ROWS);
        leaver.send(repeat(many, i -> message("chat", "carol@example.com", i, "")));
        viewOfflineMessages("carol", many, "which archived messages wait on disk as offline messages");
        List<String> payloads = extremePayloads();
        alice.send(repeat(
                payloads.size(),
                i -> message("chat", i % 2 == 0 ? "jörg@example.com" : "dave@example.com", 0, payloads.get(i))));
        viewOfflineMessages("jörg", payloads.size() / 2, "");
        viewOfflineMessages("dave", payloads.size() / 2, "");
        alice.ping();
        leaver.ping();
        for (String user : List.of("alice", "bob", "carol", "dave", "jörg")) {
            viewArchive(user, "");
        }
    }

    private void fillLists(StanzaClient alice) throws IOException {
        alice.send("<presence type='subscribe' to='bob@example.com'/>");
        for (int i = random.nextInt(20); i >= 0; i--) {
            alice.ask(
                    "set",
                    "",
                    "<query xmlns='jabber:iq:roster'><item jid='c%d@example.org' name='%s'>%s</item></query>"
                            .formatted(
                                    i, "n".repeat(256), repeat(20, group -> "<group>" + group + text() + "</group>")));
        }
        alice.ask(
                "set",
                "",
                "<block xmlns='urn:xmpp:blocking'>"
                        + repeat(
                                MAX_LIST_ITEMS, i -> "<item jid='s" + i + "x" + random.nextInt(99) + "@spam.example'/>")
                        + "</block>");
        alice.ask(
                "set",
                "",
                "<prefs xmlns='urn:xmpp:mam:2' default='always'><always/><never>"
                        + repeat(MAX_LIST_ITEMS, i -> "<jid>n" + i + "@example.org</jid>") + "</never></prefs>");
        for (String user : List.of("alice", "bob")) {
            view(user, "", "<query xmlns='jabber:iq:roster'/>", "");
        }
        view("alice", "", "<blocklist xmlns='urn:xmpp:blocking'/>", "");
        view("alice", "", "<prefs xmlns='urn:xmpp:mam:2'/>", "");
    }

    private static String form(String... namesAndValues) {
        return "<x xmlns='jabber:x:data' type='submit'>"
                + repeat(
                        namesAndValues.length / 2,
                        i -> "<field var='" + namesAndValues[2 * i] + "'><value>" + namesAndValues[2 * i + 1]
                                + "</value></field>")
                + "</x>";
    }

    private void fillProfile(StanzaClient alice) throws IOException {
        alice.ask("set", "", "<vCard xmlns='vcard-temp'><FN>" + text() + "</FN><DESC>" + text() + "</DESC></vCard>");
        view("alice", "", "<vCard xmlns='vcard-temp'/>", "");
        alice.ask("set", "", "<query xmlns='jabber:iq:private'>" + nested(MAX_PAYLOAD_DEPTH - 1) + "</query>");
        view("alice", "", "<query xmlns='jabber:iq:private'><d xmlns='urn:example'/></query>", "");
        // The vCard and the private elements have nodes too.
        for (int i = 0; i < MAX_PEP_NODES - 5; i++) {
            createNode(alice, "", "n" + i);
        }
        createNode(alice, SERVICE, "n0");
        for (String service : List.of("", SERVICE)) {
            for (int i = random.nextInt(20); i >= 0; i--) {
                alice.ask(
                        "set",
                        service,
                        "<pubsub xmlns='%s'><publish node='n0'><item id='%x'>%s</item></publish></pubsub>"
                                .formatted(PUBSUB, random.nextLong(), nested(MAX_PAYLOAD_DEPTH - 3)));
            }
            String omission = service.isEmpty() ? "" : "nodes of publish-subscribe services";
            view("alice", service, "<pubsub xmlns='" + PUBSUB + "'><items node='n0'/></pubsub>", omission);
            view("alice", service, "<pubsub xmlns='" + PUBSUB + "#owner'><configure node='n0'/></pubsub>", omission);
        }
        view("alice", "alice@example.com", "<query xmlns='http://jabber.org/protocol/disco#items'/>", "");
    }

    private void createNode(StanzaClient owner, String service, String name) throws IOException {
        String form = form(
                "FORM_TYPE",
                PUBSUB + "#node_config",
                "pubsub#description",
                text().repeat(20),
                "pubsub#max_items",
                "max");
        owner.ask(
                "set",
                service,
                "<pubsub xmlns='%s'><create node='%s'/><configure>%s</configure></pubsub>"
                        .formatted(PUBSUB, name, form));
    }

    private static List<Element> join(StanzaClient user, String room) throws IOException {
        user.send("<presence to='%s/nick%d'><x xmlns='%s'><history maxstanzas='%d'/></x></presence>"
                .formatted(room, user.hashCode(), MUC, MAX_HISTORY));
        return user.upTo(stanza -> stanza.child("subject", "jabber:client") != null);
    }

    private void fillRooms(NodeUnderTest node, StanzaClient alice, StanzaClient leaver) throws IOException {
        for (String name : List.of("owned", "unarchived", "of-leaver", "of-operator", "of-group")) {
            String room = name + "@conference.example.com";
            if (name.equals("of-operator")) {
                node.run("xmpp room create " + room);
            } else if (name.equals("of-group")) {
                node.run("xmpp group add Équipe --roster on");
                node.run("xmpp group member add Équipe alice bob jörg");
                node.run("xmpp group room add Équipe " + room);
            } else {
                StanzaClient creator = name.equals("of-leaver") ? leaver : alice;
                join(creator, room);
                String form = form(
                        "muc#roomconfig_persistentroom",
                        "1",
                        "muc#roomconfig_roomname",
                        text(),
                        "muc#roomconfig_enablearchiving",
                        name.equals("unarchived") ? "0" : "1");
                creator.ask("set", room, "<query xmlns='" + MUC + "#owner'>" + form + "</query>");
                creator.send("<presence type='unavailable' to='" + room + "'/>");
                creator.ping();
            }
            node.run("xmpp room set " + room + " --public on --history " + MAX_HISTORY);
            join(alice, room);
            if (name.equals("owned")) {
                fillOwnedRoom(alice, room);
            }
            int count = MAX_HISTORY + random.nextInt(MAX_HISTORY);
            alice.send(repeat(count, i -> message("groupchat", room, i + 1, "")));
            alice.upTo(stanza -> ("m" + count).equals(stanza.attribute("id")));
            if (!name.equals("unarchived")) {
                viewArchive("alice", room);
            }
            view("alice", room, "<query xmlns='http://jabber.org/protocol/disco#info'/>", "");
            // Without an archive, the ID of a message is its position in the log.
            views.put(
                    new View("the history of " + room, "the history that is sent on joining"),
                    viewer -> join(viewer.as("alice"), room).stream()
                            .filter(stanza -> stanza.name().equals("message"))
                            .map(stanza -> describe(stanza, name.equals("unarchived") ? "stanza-id" : ""))
                            .toList());
        }
    }

    private void fillOwnedRoom(StanzaClient owner, String room) throws IOException {
        owner.ask("set", room, "<vCard xmlns='vcard-temp'><FN>" + text() + "</FN></vCard>");
        view("alice", room, "<vCard xmlns='vcard-temp'/>", "");
        view("alice", room, "<query xmlns='" + MUC + "#owner'/>", "");
        for (String item : List.of(
                "<item jid='bob@example.com' affiliation='member' nick='Bób'/>",
                "<item jid='spam.example' affiliation='outcast'><reason>" + text() + "</reason></item>")) {
            owner.ask("set", room, "<query xmlns='" + MUC + "#admin'>" + item + "</query>");
        }
        for (String affiliation : List.of("member", "outcast")) {
            view(
                    "alice",
                    room,
                    "<query xmlns='" + MUC + "#admin'><item affiliation='" + affiliation + "'/></query>",
                    "");
        }
        owner.send(message("groupchat", room, 0, nested(MAX_PAYLOAD_DEPTH)));
        owner.upTo(stanza -> "m0".equals(stanza.attribute("id")));
    }

    private void fillUploads(StanzaClient alice, int webPort) throws IOException {
        String content = repeat(1 + random.nextInt(100_000), i -> i + " ");
        Element slot = alice.ask(
                        "get",
                        "upload.example.com",
                        "<request xmlns='urn:xmpp:http:upload:0' filename='a.txt' size='" + content.length() + "'/>")
                .getLast()
                .children()
                .getFirst();
        Element put = slot.children().getFirst();
        String link = Objects.requireNonNull(slot.children().getLast().attribute("url"));
        String headers = put.children().stream()
                .map(header -> header.attribute("name") + ": " + header.text() + "\r\n")
                .collect(Collectors.joining());
        https(webPort, "PUT", Objects.requireNonNull(put.attribute("url")), headers, content);
        alice.send(message("chat", "resting@example.com", 0, "<x xmlns='jabber:x:oob'><url>" + link + "</url></x>"));
        alice.ping();
        views.put(
                new View("an uploaded file", "uploaded files"),
                viewer -> List.of(https(viewer.webPort, "GET", link, "", "")));
    }

    /** Returns the body of a successful response. */
    private static String https(int port, String method, String url, String headers, String body) throws IOException {
        URI uri = URI.create(url);
        try (Wire wire = new Wire(new InetSocketAddress("127.0.0.1", port))) {
            wire.startTls();
            String response = wire.send(
                            "%s %s HTTP/1.1\r\nHost: %s\r\nConnection: close\r\nContent-Length: %d\r\n%s\r\n%s"
                                    .formatted(
                                            method,
                                            url.substring(url.indexOf(uri.getRawPath())),
                                            uri.getHost(),
                                            body.length(),
                                            headers,
                                            body))
                    .rest();
            assertTrue(response.startsWith("HTTP/1.1 20"), response);
            return response.substring(response.indexOf("\r\n\r\n"));
        }
    }

    private void fillSettings(NodeUnderTest node) throws IOException {
        files.put("./secret", NodeUnderTest.PASSWORD.getBytes(UTF_8));
        files.put("settings.conf", """
                call-bridges.cb1.secret.file = secret
                components.irc.secret.file = secret
                turn-users.phone.password.file = secret
                contact.abuse = ["mailto:abuse@example.com"]
                spaces.board { name = Board, call-id = %d, owner = "alice@example.com" }
                """.formatted(1_000 + random.nextInt(9_000)).getBytes(UTF_8));
        node.run("settings apply settings.conf");
        views.put(
                new View("the settings", "spaces"),
                viewer -> viewer.node.run("settings export").lines().toList());
        for (String command : List.of("xmpp user list --json", "xmpp group show Équipe --json")) {
            views.put(
                    new View(command, ""),
                    viewer -> List.of(
                            viewer.node.run(command).replaceAll(",\"(id|lastSeen|sessions)\":(\"[^\"]*\"|\\w+)", "")));
        }
    }

    private void view(String user, String to, String query, String omission) {
        views.put(
                new View(user + " asks " + to + " for " + query, omission),
                viewer -> viewer.as(user).ask("get", to, query).getLast().children().stream()
                        .flatMap(result -> result.children().stream())
                        .map(each -> describe(each, ""))
                        .toList());
    }

    private void viewOfflineMessages(String user, int count, String omission) {
        views.put(new View("the offline messages of " + user, omission), viewer -> {
            AtomicInteger left = new AtomicInteger(count);
            try (StanzaClient client = new StanzaClient(viewer.node, user)) {
                client.send("<presence/>");
                return client.upTo(stanza -> stanza.name().equals("message") && left.decrementAndGet() == 0).stream()
                        .filter(stanza -> stanza.name().equals("message"))
                        .map(stanza -> describe(stanza, ""))
                        .toList();
            }
        });
    }

    /** Occupant IDs are removed, because an export names them as left out. */
    private void viewArchive(String user, String room) {
        views.put(new View("the archive of " + (room.isEmpty() ? user : room), ""), viewer -> {
            List<String> messages = new ArrayList<>();
            String after = "";
            while (true) {
                List<Element> page = viewer.as(user)
                        .ask(
                                "set",
                                room,
                                "<query xmlns='urn:xmpp:mam:2'><set xmlns='http://jabber.org/protocol/rsm'><max>100</max>"
                                        + after + "</set></query>");
                for (Element stanza : page) {
                    Element result = stanza.child("result", "urn:xmpp:mam:2");
                    if (result != null) {
                        messages.add(describe(result, "occupant-id"));
                        after = "<after>" + result.attribute("id") + "</after>";
                    }
                }
                if ("true".equals(page.getLast().children().getFirst().attribute("complete"))) {
                    return messages;
                }
            }
        });
    }

    /** Returns a form in which the order of attributes does not matter, without the elements of one name. */
    private static String describe(Element element, String omitted) {
        if (element.name().equals(omitted)) {
            return "";
        }
        return element.namespace() + " " + element.name()
                + element.attributes().stream()
                        .map(each -> each.namespace() + each.name() + "=" + each.value())
                        .sorted()
                        .toList()
                + element.content().stream()
                        .map(part -> switch (part) {
                            case Element child -> describe(child, omitted);
                            case Text text -> text.value();
                        })
                        .collect(Collectors.joining("", "{", "}"));
    }

    /** Reads the views. This consumes the offline messages, so it works once for each node. */
    Map<View, List<String>> read(NodeUnderTest node, int webPort, boolean afterExport) throws IOException {
        Map<View, List<String>> seen = new LinkedHashMap<>();
        try (Viewer viewer = new Viewer(node, webPort)) {
            for (Map.Entry<View, Reader> view : views.entrySet()) {
                if (!afterExport || view.getKey().omission().isEmpty()) {
                    try {
                        seen.put(view.getKey(), view.getValue().read(viewer));
                    } catch (AssertionError refused) {
                        throw new AssertionError(view.getKey().name() + ": " + refused.getMessage(), refused);
                    }
                }
            }
        }
        return seen;
    }

    /** Has one session for each user who has looked at something. */
    private static final class Viewer implements AutoCloseable {
        private final NodeUnderTest node;
        private final int webPort;
        private final Map<String, StanzaClient> clients = new LinkedHashMap<>();

        Viewer(NodeUnderTest node, int webPort) {
            this.node = node;
            this.webPort = webPort;
        }

        StanzaClient as(String user) throws IOException {
            StanzaClient client = clients.get(user);
            if (client == null) {
                client = new StanzaClient(node, user);
                clients.put(user, client);
            }
            return client;
        }

        @Override
        public void close() throws IOException {
            for (StanzaClient client : clients.values()) {
                client.close();
            }
        }
    }
}

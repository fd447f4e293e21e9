package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.feature.muc.RoomFixture.ask;
import static org.trestle.feature.muc.RoomFixture.assertDone;
import static org.trestle.feature.muc.RoomFixture.last;
import static org.trestle.server.MigrationConsole.await;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.trestle.auth.accounts.Account;
import org.trestle.auth.accounts.AccountImportExport;
import org.trestle.auth.accounts.Accounts;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.feature.groups.Group;
import org.trestle.feature.groups.GroupImportExport;
import org.trestle.feature.groups.GroupStore;
import org.trestle.feature.muc.RoomFixture;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.model.RoomPrivacySettings;
import org.trestle.feature.muc.store.ReservedNicknames;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.feature.offline.OfflineMessageImportExport;
import org.trestle.feature.roster.RosterImportExport;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;

/** Clients fill a cluster at random. An export and an import must then give a second cluster that answers them alike. */
@Tag("slow")
@Tag("selection")
final class ExportRoundTripTest {
    private static final String MUC = "http://jabber.org/protocol/muc";
    private static final String PUBSUB = "http://jabber.org/protocol/pubsub";
    private static final List<String> USERS = List.of("alice", "bob", "carol", "jörg");
    private static final List<String> TEXTS =
            List.of("plain", "&lt;b&gt; &amp; &apos;&quot;", "Grüße 😀 مرحبا", "two&#10;lines&#9;tab", " spaces ");

    private Random random = new Random(0);

    /** The requests whose answers are compared. */
    private final List<Request> requests = new ArrayList<>();

    private record Request(String user, Iq.Type type, String to, String xml) {}

    static IntStream seeds() {
        return IntStream.range(0, Integer.getInteger("seeds", 3));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void anImportOfAnExportReproducesTheCluster(int seed) throws Exception {
        random = new Random(seed * 7919L);
        try (MigrationConsole source = new MigrationConsole();
                MigrationConsole target = new MigrationConsole()) {
            fill(source);
            await(source.node.tables.commit(
                    Change.of().put("spaces", "any", new byte[1]).build()));
            String exported = source.run("export all.xml --json");
            assertTrue(exported.matches("(?s).*\"left_out\":.*\"cluster: [^\"]*spaces.*"), exported);
            target.files.putAll(source.files);

            String imported = target.run("import all.xml --json");
            assertTrue(imported.contains("\"skipped\":0,"), imported);
            target.synchronizeGroups();
            // These come first, because a query of the archive may remove offline messages.
            assertEquals(offlineMessages(source), offlineMessages(target));
            List<String> expected = observe(source);
            assertIterableEquals(expected, observe(target));
            String repeated = target.run("import all.xml --json");
            assertTrue(repeated.contains("\"skipped\":0,"), repeated);
            assertIterableEquals(expected, observe(target));

            // What a group has given must remain the group's, and disappear with it.
            for (MigrationConsole each : List.of(source, target)) {
                GroupStore groups = new GroupStore(each.node);
                for (Group group : groups.list()) {
                    for (String room : new GroupImportExport(each.node)
                            .roomsByGroupId()
                            .getOrDefault(group.id(), Map.of())
                            .keySet()) {
                        await(new GroupImportExport(each.node)
                                .affiliate(group, BareJid.of(room), Affiliation.NONE, Runnable::run));
                    }
                    await(groups.delete(group));
                }
                each.synchronizeGroups();
            }
            assertIterableEquals(observe(source), observe(target));
        }
    }

    private static String jid(String user) {
        return user + "@" + TestCluster.DOMAIN;
    }

    private <T> T any(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private static void set(Peer who, String to, String xml) throws Exception {
        assertDone(last(ask(who, Iq.Type.SET, to, xml)));
    }

    private void compare(String user, String to, String xml) {
        requests.add(
                new Request(user, xml.startsWith("<query xmlns='urn:xmpp:mam") ? Iq.Type.SET : Iq.Type.GET, to, xml));
    }

    private void fill(MigrationConsole source) throws Exception {
        Accounts accounts = source.node.accounts;
        Map<String, Peer> clients = new LinkedHashMap<>();
        for (String user : USERS) {
            // SASLprep changes the second password, so it has two sets of keys.
            await(accounts.add(jid(user), any(List.of("top-secret", "ﬁve ² apples")), random.nextBoolean()));
            clients.put(user, source.node.client(user, "desk"));
        }
        for (String user : USERS) {
            fillAccount(user, Objects.requireNonNull(clients.get(user)));
        }
        List<String> rooms = IntStream.rangeClosed(0, random.nextInt(2))
                .mapToObj(number -> "room" + number + "@conference." + TestCluster.DOMAIN)
                .toList();
        for (String room : rooms) {
            fillRoom(room, Objects.requireNonNull(clients.get("alice")), Objects.requireNonNull(clients.get("bob")));
        }
        GroupStore groups = new GroupStore(source.node);
        for (int number = random.nextInt(2); number >= 0; number--) {
            Group group = await(groups.add("Équipe & " + number, "<about>", number == 0 || random.nextBoolean()));
            await(groups.addMembers(
                    group,
                    USERS.stream()
                            .filter(user -> random.nextInt(4) > 0)
                            .map(ExportRoundTripTest::jid)
                            .toList()));
            await(new GroupImportExport(source.node)
                    .affiliate(
                            group,
                            BareJid.of(any(rooms)),
                            any(List.of(Affiliation.MEMBER, Affiliation.ADMIN)),
                            Runnable::run));
        }
        source.synchronizeGroups();
        for (Peer client : clients.values()) {
            client.closeStream();
        }
        await(accounts.add(jid("resting"), "top-secret", random.nextBoolean()));
        Peer resting = source.node.client("resting", "desk");
        fillAccount("resting", resting);
        resting.closeStream();
        source.cluster.settle();
        await(accounts.enable(jid("resting"), false));
    }

    private void fillAccount(String user, Peer client) throws Exception {
        String own = jid(user);
        for (int i = random.nextInt(4); i > 0; i--) {
            set(
                    client,
                    own,
                    "<query xmlns='jabber:iq:roster'><item jid='%s' name='%s'><group>%s</group></item></query>"
                            .formatted(
                                    random.nextBoolean() ? jid(any(USERS)) : i + "@example.org",
                                    any(TEXTS),
                                    any(TEXTS)));
        }
        for (int i = random.nextInt(4); i > 0; i--) {
            client.send(Presence.of(
                    any(List.of(Presence.Type.SUBSCRIBE, Presence.Type.SUBSCRIBED)), null, Jid.of(jid(any(USERS)))));
            RoomFixture.sends(client, Message.Type.CHAT, jid(any(USERS)), "<body>" + any(TEXTS) + "</body>");
        }
        set(
                client,
                own,
                "<block xmlns='urn:xmpp:blocking'><item jid='%s'/></block>"
                        .formatted(any(List.of("spam.example", "a@spam.example", "a@spam.example/b"))));
        set(client, own, "<vCard xmlns='vcard-temp'><FN>%s</FN><MAILER>m</MAILER></vCard>".formatted(any(TEXTS)));
        set(
                client,
                own,
                "<query xmlns='jabber:iq:private'><note xmlns='test' a='%s'>%s</note></query>"
                        .formatted(any(TEXTS), any(TEXTS)));
        set(
                client,
                own,
                "<prefs xmlns='urn:xmpp:mam:2' default='%s'><always/><never><jid>b@example.org</jid></never></prefs>"
                        .formatted(any(List.of("always", "roster"))));
        set(
                client,
                own,
                "<pubsub xmlns='%s'><create node='n'/><configure>%s</configure></pubsub>"
                        .formatted(
                                PUBSUB,
                                form(Map.of(
                                        "FORM_TYPE", PUBSUB + "#node_config",
                                        "pubsub#access_model", any(List.of("open", "presence", "whitelist")),
                                        "pubsub#description", any(TEXTS),
                                        "pubsub#deliver_payloads", flag(),
                                        "pubsub#notification_type", any(List.of("normal", "headline")),
                                        "pubsub#max_items", any(List.of("2", "max"))))));
        for (int i = random.nextInt(4); i > 0; i--) {
            set(
                    client,
                    own,
                    "<pubsub xmlns='%s'><publish node='n'><item id='i%d'><x xmlns='test'>%s</x></item></publish></pubsub>"
                            .formatted(PUBSUB, i, any(TEXTS)));
        }
        for (String xml : List.of(
                "<blocklist xmlns='urn:xmpp:blocking'/>",
                "<vCard xmlns='vcard-temp'/>",
                "<query xmlns='jabber:iq:private'><note xmlns='test'/></query>",
                "<prefs xmlns='urn:xmpp:mam:2'/>",
                "<pubsub xmlns='" + PUBSUB + "'><items node='n'/></pubsub>",
                "<pubsub xmlns='" + PUBSUB + "#owner'><configure node='n'/></pubsub>",
                "<query xmlns='urn:xmpp:mam:2'/>")) {
            compare(user, own, xml);
        }
    }

    private String flag() {
        return any(List.of("0", "1"));
    }

    private static String form(Map<String, String> fields) {
        return new TreeMap<>(fields)
                .entrySet().stream()
                        .map(field ->
                                "<field var='" + field.getKey() + "'><value>" + field.getValue() + "</value></field>")
                        .collect(Collectors.joining("", "<x xmlns='jabber:x:data' type='submit'>", "</x>"));
    }

    private static void configure(Peer owner, String room, Map<String, String> settings) throws Exception {
        Map<String, String> fields = new HashMap<>();
        settings.forEach((name, value) -> fields.put("muc#roomconfig_" + name, value));
        set(owner, room, "<query xmlns='" + MUC + "#owner'>" + form(fields) + "</query>");
    }

    private static void join(Peer who, String occupant) throws Exception {
        who.send(Presence.of(Presence.Type.AVAILABLE, null, Jid.of(occupant), RoomClients.x()));
        RoomFixture.reads(who, "<subject");
    }

    private void fillRoom(String room, Peer alice, Peer bob) throws Exception {
        join(alice, room + "/Alice");
        configure(
                alice,
                room,
                Map.of("persistentroom", "1", "enablearchiving", "1", "whois", any(List.of("anyone", "moderators"))));
        set(alice, room, RoomFixture.admin("<item jid='" + jid("bob") + "' affiliation='member' nick='Bób'/>"));
        set(
                alice,
                room,
                RoomFixture.admin("<item jid='%s' affiliation='outcast'><reason>%s</reason></item>"
                        .formatted(any(List.of("spam.example", "eve@example.org")), any(TEXTS))));
        join(bob, room + "/Bób");
        for (int i = random.nextInt(3); i >= 0; i--) {
            String marker = "<n xmlns='test'>" + room + i;
            RoomFixture.sends(
                    any(List.of(alice, bob)),
                    Message.Type.GROUPCHAT,
                    room,
                    "<body>" + any(TEXTS) + "</body>" + marker + "</n>");
            String id = RoomFixture.stanzaId(RoomFixture.reads(alice, room + i));
            if (random.nextBoolean()) {
                set(
                        alice,
                        room,
                        "<moderate xmlns='urn:xmpp:message-moderate:1' id='" + id
                                + "'><retract xmlns='urn:xmpp:message-retract:1'/></moderate>");
            }
        }
        RoomFixture.reads(
                RoomFixture.sends(alice, Message.Type.GROUPCHAT, room, "<subject>topic " + any(TEXTS) + "</subject>"),
                "topic ");
        set(
                alice,
                room,
                "<vCard xmlns='vcard-temp'><PHOTO><TYPE>image/png</TYPE><BINVAL>AAAA</BINVAL></PHOTO></vCard>");
        Map<String, String> settings = new HashMap<>();
        for (String name : List.of(
                "publicroom",
                "membersonly",
                "moderatedroom",
                "allowinvites",
                "changesubject",
                "passwordprotectedroom",
                "enablearchiving")) {
            settings.put(name, flag());
        }
        for (String name : List.of("roomname", "roomdesc", "roomsecret")) {
            settings.put(name, any(TEXTS));
        }
        settings.put("lang", any(List.of("de", "")));
        settings.put("whois", any(List.of("anyone", "moderators")));
        settings.put("maxusers", any(List.of("10", "none")));
        settings.put("historylength", any(List.of("0", "7", "50")));
        settings.put("allowpm", any(RoomPrivacySettings.PRIVATE_MESSAGE_OPTIONS));
        settings.put("presencebroadcast", any(RoomPrivacySettings.ROLES));
        settings.put("getmemberlist", any(RoomPrivacySettings.MEMBER_LIST_OPTIONS));
        configure(alice, room, settings);
        compare("alice", room, "<query xmlns='" + MUC + "#owner'/>");
        compare("alice", room, "<vCard xmlns='vcard-temp'/>");
        compare("alice", room, RoomFixture.admin("<item affiliation='outcast'/>"));
        // A room without an archive answers from its history, which an export names as left out.
        if ("1".equals(settings.get("enablearchiving"))) {
            compare("alice", room, "<query xmlns='urn:xmpp:mam:2'/>");
            compare("bob", room, "<query xmlns='urn:xmpp:mam:2'/>");
        }
    }

    /** Returns what clients and operators can see. Occupant IDs are removed, because an export names them as left out. */
    private List<String> observe(MigrationConsole console) throws Exception {
        TestCluster.Node node = console.node;
        List<String> seen = new ArrayList<>();
        AccountImportExport credentials = node.accounts.transfer();
        RosterImportExport rosters = new RosterImportExport(node.tables);
        for (Account account : node.accounts.list()) {
            BareJid jid = BareJid.of(account.jid());
            seen.add(account.toString());
            Stream.concat(credentials.keys(account.jid()).stream(), credentials.alternateKeys(account.jid()).stream())
                    .forEach(key -> seen.add(key + key.version() + Arrays.toString(key.storedKey())));
            seen.add(sorted(
                    rosters.items(jid).stream().map(item -> item.attributes() + sorted(item.children().stream()))));
            seen.add(sorted(rosters.requests(jid).stream()));
        }
        GroupStore groups = new GroupStore(node);
        groups.list()
                .forEach(group ->
                        seen.add(group.name() + group.description() + group.sharedRoster() + groups.members(group)));
        for (Row row : node.tables.rows(RoomStore.ROOMS)) {
            Room room = Room.decode(row);
            Room.Subject subject = Objects.requireNonNull(room.subject());
            seen.add(row.key() + room.config() + room.privacy() + new TreeMap<>(room.affiliations()));
            seen.add(subject.nick()
                    + subject.at()
                    + Payload.of(subject.content()).elements());
            seen.add(new ReservedNicknames(node.tables).of(BareJid.of(row.key()), Jid.of(jid("bob"))) + "");
        }
        await(node.accounts.enable(jid("resting"), true));
        Map<String, Peer> clients = new HashMap<>();
        for (Request request : requests) {
            if (!clients.containsKey(request.user())) {
                clients.put(request.user(), node.client(request.user(), "observer"));
            }
            ask(Objects.requireNonNull(clients.get(request.user())), request.type(), request.to(), request.xml())
                    .forEach(answer -> seen.add(request + describe(answer)));
        }
        for (Peer client : clients.values()) {
            client.closeStream();
        }
        console.cluster.settle();
        await(node.accounts.enable(jid("resting"), false));
        return seen.stream()
                .map(line -> line.replaceAll("<occupant-id [^>]*/>(, )?", "")
                        .replaceAll("(<moderated [^>]*)></moderated>", "$1/>"))
                .toList();
    }

    private static List<String> offlineMessages(MigrationConsole console) {
        OfflineMessageImportExport offline = new OfflineMessageImportExport(console.node.tables);
        return USERS.stream()
                .flatMap(user -> offline.messages(BareJid.of(jid(user))).stream())
                .map(ExportRoundTripTest::describe)
                .toList();
    }

    private static String sorted(Stream<?> values) {
        return values.map(Object::toString).sorted().toList().toString();
    }

    private static String describe(Stanza stanza) {
        return stanza.from() + " " + stanza.content().elements();
    }
}

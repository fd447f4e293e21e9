package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.server.TestCluster.await;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.auth.accounts.AnonymousUsernames;
import org.trestle.auth.callbridge.GatewayPrivilege;
import org.trestle.auth.callbridge.Secret;
import org.trestle.base.budget.PrincipalClass;
import org.trestle.cluster.api.Change;
import org.trestle.feature.calls.space.MeetingSpaceField;
import org.trestle.feature.calls.space.MeetingSpaceStore;
import org.trestle.feature.federation.FederatedNetwork;
import org.trestle.feature.groups.GroupCommands;
import org.trestle.feature.groups.GroupStore;
import org.trestle.feature.groups.GroupSyncTask;
import org.trestle.feature.groups.SharedRosterSync;
import org.trestle.feature.jitsi.Conference;
import org.trestle.feature.support.TestConsole;
import org.trestle.node.Capabilities;
import org.trestle.protocol.call.CallProtocol;
import org.trestle.protocol.connector.ConnectorProtocol;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.Element;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.pki.TestCa.CertificateSpec;
import org.trestle.xmpp.feature.AccountsOnlyIqHandler;
import org.trestle.xmpp.feature.DeclaredHandler;
import org.trestle.xmpp.feature.DiscoInfo;
import org.trestle.xmpp.feature.IqHandlerScope;
import org.trestle.xmpp.feature.ReachPolicy;
import org.trestle.xmpp.policy.BridgeGuestStore;
import org.trestle.xmpp.policy.ClusterWideSetting;
import org.trestle.xmpp.policy.OpenedAddressStore;

/**
 * Checks, through real connections and with the features that the manual recommends, what each class of principal
 * can reach and what it receives. The table on the
 * security page is generated from {@link #ROWS}.
 */
@Tag("slow")
@Tag("selection")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ReachMatrixTest {
    private static final String DOMAIN = TestCluster.DOMAIN;
    private static final String MEET = Conference.DOMAIN;
    private static final String CALLS = CallProtocol.NAMESPACE;
    private static final String ROOM = "staff@conference." + DOMAIN;
    private static final String GROUP_ROOM = "everyone@conference." + DOMAIN;
    private static final String TARGET = "target@" + DOMAIN;
    private static final Path PAGE = Path.of("../docs/explanation/security.md");
    private static final String DISCOVERY = "<query xmlns='" + DiscoInfo.INFO + "'/>";

    /** The texts with which routing and the access rules refuse a sender. */
    private static final List<String> REFUSALS = List.of(
            Objects.requireNonNull(ReachPolicy.REFUSAL.text()),
            Objects.requireNonNull(AccountsOnlyIqHandler.REFUSAL.text()),
            "not available to your kind of address");

    private enum Column {
        UNAUTHENTICATED("No login", PrincipalClass.UNAUTHENTICATED),
        ANONYMOUS("Anonymous", PrincipalClass.ANONYMOUS),
        VISITOR("Jitsi visitor", PrincipalClass.ANONYMOUS),
        GUEST("Guest", PrincipalClass.GUEST),
        REMOTE("Remote user", PrincipalClass.REMOTE),
        ACCOUNT("Account", PrincipalClass.ACCOUNT),
        GATEWAY("Gateway", PrincipalClass.GATEWAY),
        BRIDGE("Call bridge", PrincipalClass.COMPONENT);

        final String title;
        final PrincipalClass type;

        Column(String title, PrincipalClass type) {
            this.title = title;
            this.type = type;
        }
    }

    /**
     * @param cells {@code y} or {@code -} for each column, or a space if this server is not involved
     * @param targets what the row stands for: {@code service NAME DOMAIN}, {@code server ELEMENT NAMESPACE}, {@code stranger}
     *     for all requests to another account, or {@code peer JID} for messages to a connection
     */
    private record Row(String title, String cells, String... targets) {
        boolean reaches(Column column) {
            return cells.charAt(column.ordinal()) == 'y';
        }

        boolean appliesTo(Column column) {
            return cells.charAt(column.ordinal()) != ' ';
        }
    }

    private static final List<Row> ROWS = List.of(
            new Row(
                    "Ping and service discovery",
                    "-yyyyyyy",
                    "server ping urn:xmpp:ping",
                    "server query " + DiscoInfo.INFO,
                    "server query http://jabber.org/protocol/disco#items"),
            new Row(
                    "The server's version and time",
                    "----yyyy",
                    "server query jabber:iq:version",
                    "server time urn:xmpp:time"),
            new Row(
                    "Uptime, ad-hoc commands, password change",
                    "-----yyy",
                    "server query jabber:iq:last",
                    "server command http://jabber.org/protocol/commands",
                    "server query jabber:iq:register"),
            new Row(
                    "Relay credentials",
                    "--yy-yyy",
                    "server services urn:xmpp:extdisco:2",
                    "server credentials urn:xmpp:extdisco:2"),
            new Row(
                    "Tickets for calls, quality reports",
                    "---y-yyy",
                    "server admit " + CALLS,
                    "server report urn:trestle:call-quality:0"),
            new Row(
                    "The requests of connectors",
                    "-----yyy",
                    "server nodes " + ConnectorProtocol.NAMESPACE,
                    "server program " + ConnectorProtocol.NAMESPACE),
            new Row("Management of spaces", "-----yyy", "server spaces " + CALLS, "server space " + CALLS),
            new Row(
                    "Hosting of calls",
                    "------yy",
                    "server host " + CALLS,
                    "server report " + CALLS,
                    "server moderate " + CALLS,
                    "server state " + CALLS),
            new Row("The call to which a guest was admitted", "---y-yyy", "peer own@cb1." + DOMAIN),
            new Row("Other calls", "-----yyy", "peer other@cb1." + DOMAIN, "peer own@cb2." + DOMAIN),
            new Row("Messages to accounts", "----yyyy", "peer target@" + DOMAIN + "/r"),
            new Row("Profiles and published data of accounts", "----yyyy", "stranger"),
            new Row("Rooms", "----yyyy", "service conference conference." + DOMAIN),
            new Row("Publish-subscribe", "----yyyy", "service pubsub pubsub." + DOMAIN),
            new Row(
                    "Uploads, the SOCKS5 proxy",
                    "-----yyy",
                    "service upload upload." + DOMAIN,
                    "service proxy proxy." + DOMAIN),
            new Row(
                    "Jitsi's meetings, services and focus",
                    "--y--yyy",
                    "service conference conference." + MEET,
                    "service jitsi metadata." + MEET,
                    "service focus focus." + MEET),
            new Row("The rooms of Jitsi's video bridges", "-----yyy", "service conference internal.auth." + MEET),
            new Row("Gateways", "-----yyy", "peer contact@sms." + DOMAIN),
            new Row("Other servers", "---- y--", "peer target@c.test/r"));

    /** The requests to its own account that are open to a guest or an anonymous user. They store nothing. */
    private static final Set<String> OWN_REQUESTS = Set.of(
            "get blocklist urn:xmpp:blocking",
            "get ping urn:xmpp:ping",
            "get pubsub http://jabber.org/protocol/pubsub",
            "get pubsub http://jabber.org/protocol/pubsub#owner",
            "get query http://jabber.org/protocol/disco#info",
            "get query http://jabber.org/protocol/disco#items",
            "get query jabber:iq:last",
            "get query jabber:iq:private",
            "get query jabber:iq:roster",
            "get vCard vcard-temp",
            "get vcard urn:ietf:params:xml:ns:vcard-4.0",
            "set disable urn:xmpp:carbons:2",
            "set disable urn:xmpp:push:0",
            "set enable urn:xmpp:carbons:2",
            "set unblock urn:xmpp:blocking");

    private record Sender(Wire wire, String address, String server) {}

    private final Map<Column, Sender> senders = new EnumMap<>(Column.class);
    private final Map<String, Wire> peers = new HashMap<>();
    private FederatedNetwork network;
    private FederatedNetwork.Site site;
    private List<DeclaredHandler> handlers;
    private GroupSyncTask groups;
    private final ExecutorService background = Executors.newSingleThreadExecutor();
    private int number;

    @BeforeAll
    void connect() throws Exception {
        network = new FederatedNetwork(Capabilities.declarations());
        List<String> domains = Stream.concat(
                        Stream.of(DOMAIN, MEET),
                        ROWS.stream()
                                .flatMap(row -> Stream.of(row.targets()))
                                .filter(target -> target.startsWith("service ") || target.contains("@"))
                                .map(target -> Jid.of(target.substring(target.lastIndexOf(' ') + 1))
                                        .domain())
                                .filter(domain -> !domain.equals("c.test")))
                .distinct()
                .toList();
        site = network.site(DOMAIN, 1, new CertificateSpec("CN=" + DOMAIN, domains.toArray(String[]::new)));
        domains.forEach(domain -> network.aliases.put(domain, site));
        Conference.setUp(site.cluster);
        TestCluster.Node node = site.cluster.node(0);
        handlers = node.core.features().declaredHandlers();
        for (String name : List.of("user", "target")) {
            await(node.accounts.add(name + "@" + DOMAIN, "secret", false));
        }
        await(node.accounts.add("jvb@auth." + MEET, "secret", false));
        await(node.accounts.addGuest(
                "guest@" + DOMAIN, "secret", site.cluster.timers.now().plus(Duration.ofDays(36_500))));
        await(new BridgeGuestStore(node).add("guest@" + DOMAIN, "own@cb1." + DOMAIN));
        for (String name : List.of("irc", "sms")) {
            await(node.callBridges.gateways().add(name, Secret.of("secret-of-" + name)));
        }

        configureAsRecommended(node);

        senders.put(Column.ANONYMOUS, client(AnonymousUsernames.next(), DOMAIN));
        senders.put(Column.VISITOR, client(AnonymousUsernames.next(), MEET));
        senders.put(Column.GUEST, client("guest", DOMAIN));
        senders.put(Column.REMOTE, new Sender(network.site("b.test", 1).client(0, "far"), "far@b.test/r", DOMAIN));
        senders.put(Column.ACCOUNT, client("user", DOMAIN));
        senders.put(Column.GATEWAY, new Sender(component("irc"), "irc." + DOMAIN, DOMAIN));
        senders.put(Column.BRIDGE, new Sender(component("cb3"), "cb3." + DOMAIN, DOMAIN));
        for (String name : List.of("cb1", "cb2", "sms")) {
            peers.put(name + "." + DOMAIN, component(name));
        }
        peers.put(DOMAIN, site.client(0, "target"));
        peers.put("c.test", network.site("c.test", 1).client(0, "target"));

        // Strangers need the recipient's consent, which it gives by writing first.
        for (Column column : List.of(Column.REMOTE, Column.ANONYMOUS)) {
            receivedUntilNow(senders.get(column), target());
        }
    }

    private Sender target() {
        return new Sender(peers.get(DOMAIN), TARGET + "/r", DOMAIN);
    }

    /** Returns what a connection has received before a new message from this sender. */
    private String receivedUntilNow(Sender recipient, Sender sender) throws IOException {
        String id = "m" + ++number;
        sender.wire()
                .send("<message type='chat' id='" + id + "' to='" + recipient.address()
                        + "'><body>marker</body></message>");
        return recipient
                .wire()
                .until("^(.*?)<message[^>]* id='" + id + "'.*?</message>")
                .group(1);
    }

    private void configureAsRecommended(TestCluster.Node node) throws Exception {
        ClusterWideSettingsStore settings = new ClusterWideSettingsStore(node.tables);
        await(settings.domain(DOMAIN));
        groups = new GroupSyncTask(node, new SharedRosterSync(node), site.cluster.timers, background, node.registry);
        for (String line : List.of(
                "add Everyone --all-accounts " + DOMAIN,
                "add Hosts --all-accounts " + MEET,
                "room add Everyone " + GROUP_ROOM)) {
            String output = TestConsole.run(
                    CommandDefinition.bind(GroupCommands.definitions(), new GroupCommands(node, settings, groups)),
                    "group " + line);
            assertFalse(output.contains("FAILURE"), output);
        }
        await(new MeetingSpaceStore(node.tables, new SecureRandom())
                .add(
                        Map.of(
                                MeetingSpaceField.NAME,
                                "internal space",
                                MeetingSpaceField.OWNER_GROUP,
                                new GroupStore(node).require("Everyone").id(),
                                MeetingSpaceField.WAITING_ROOM,
                                "true"),
                        MeetingSpaceStore.Generate.NOTHING));
        await(settings.set(ClusterWideSetting.MOTD, "internal notice"));
        await(settings.set(ClusterWideSetting.WELCOME, "internal welcome"));
        await(settings.set(ClusterWideSetting.flag("invitations_by_users"), true));
        await(node.tables.commit(Change.of()
                .put(ClusterWideSetting.TABLE, "spam.strangers", "local".getBytes(StandardCharsets.UTF_8))
                .build()));
        await(node.callBridges
                .gateways()
                .update("irc", gateway -> gateway.with(List.of(GatewayPrivilege.values()), true)));
        await(StoredAdministrators.grantRole(node.tables, TARGET));
    }

    private Sender client(String name, String domain) throws IOException {
        Wire wire = Wire.authenticated(site.servers.get(0).clients().get(0), domain, name, "");
        wire.send(
                        "<iq type='set' id='b'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'><resource>r</resource></bind></iq>")
                .until("/r</jid>.*</iq>");
        return new Sender(wire, name + "@" + domain + "/r", domain);
    }

    private Wire component(String name) throws Exception {
        Wire wire = Wire.component(site.servers.get(0).components().get(0), name, "secret-of-" + name);
        wire.until("<handshake");
        return wire;
    }

    @AfterAll
    void close() throws Exception {
        Wire.closeAll();
        groups.close();
        background.shutdownNow();
        network.close();
    }

    @Test
    void everyServiceRequestAndClassOfPrincipalIsListed() {
        List<String> targets =
                ROWS.stream().flatMap(row -> Stream.of(row.targets())).toList();
        List<DeclaredHandler> unlisted = handlers.stream()
                .filter(handler -> handler instanceof DeclaredHandler.Service service
                        ? targets.stream().noneMatch(target -> target.startsWith("service " + service.name() + " "))
                        : handler instanceof DeclaredHandler.Request request
                                && request.scope() == IqHandlerScope.SERVER
                                && !targets.contains(targetOf(request)))
                .toList();
        assertEquals(List.of(), unlisted, "add these to a row of the table");
        assertEquals(
                Set.of(PrincipalClass.values()),
                Stream.of(Column.values()).map(column -> column.type).collect(Collectors.toSet()));
    }

    private static String targetOf(DeclaredHandler.Request request) {
        return request.scope() == IqHandlerScope.SERVER
                ? "server " + request.name() + " " + request.namespace()
                : request.scope().name().toLowerCase(Locale.ROOT);
    }

    @Test
    void theSecurityPageShowsTheTable() throws IOException {
        StringBuilder table = new StringBuilder("| Destination |");
        Stream.of(Column.values())
                .forEach(column -> table.append(' ').append(column.title).append(" |"));
        table.append("\n|").append("---|".repeat(Column.values().length + 1)).append('\n');
        for (Row row : ROWS) {
            table.append("| ").append(row.title()).append(" |");
            Stream.of(Column.values())
                    .forEach(column ->
                            table.append(row.reaches(column) ? " yes |" : row.appliesTo(column) ? " no |" : " |"));
            table.append('\n');
        }
        String page = Files.readString(PAGE);
        Matcher shown =
                Pattern.compile("(?m)^\\| Destination \\|.*\n(\\|.*\n)*").matcher(page);
        assertTrue(shown.find(), "the page has no such table");
        if ("write".equals(System.getProperty("trestle.golden"))) {
            Files.writeString(PAGE, shown.replaceFirst(Matcher.quoteReplacement(table.toString())));
        } else {
            assertEquals(table.toString(), shown.group(), "run this test with -Dtrestle.golden=write");
        }
    }

    @TestFactory
    Stream<DynamicTest> everyCellIsTrue() {
        return ROWS.stream()
                .flatMap(row -> Stream.of(Column.values())
                        .filter(row::appliesTo)
                        .map(column -> DynamicTest.dynamicTest(column + ": " + row.title(), () -> {
                            for (String target : row.targets()) {
                                check(column, target, row.reaches(column));
                            }
                        })));
    }

    private void check(Column column, String target, boolean reaches) throws IOException {
        String[] words = target.split(" ", -1);
        if (words[0].equals("peer")) {
            checkMessage(column, words[1], reaches);
        } else if (words[0].equals("service")) {
            assertTrue(site.servers.get(0).core().features().isServiceDomain(words[2]), target);
            checkRequest(column, "get", words[2], DISCOVERY, reaches);
        } else {
            List<DeclaredHandler.Request> requests = handlers.stream()
                    .filter(DeclaredHandler.Request.class::isInstance)
                    .map(DeclaredHandler.Request.class::cast)
                    .filter(request -> targetOf(request).equals(target))
                    // The requests that gateways make in a user's name are not for other senders.
                    .filter(request -> !request.name().equals("privileged_iq"))
                    .toList();
            assertFalse(requests.isEmpty(), "nothing handles " + target);
            for (DeclaredHandler.Request request : requests) {
                String server = column == Column.UNAUTHENTICATED
                        ? DOMAIN
                        : senders.get(column).server();
                checkRequest(
                        column,
                        request.type().name().toLowerCase(Locale.ROOT),
                        request.scope() == IqHandlerScope.SERVER ? server : "target@" + DOMAIN,
                        Element.of(request.name(), request.namespace()).build().toString(),
                        reaches);
            }
        }
    }

    private void checkRequest(Column column, String type, String to, String child, boolean reaches) throws IOException {
        if (column == Column.UNAUTHENTICATED) {
            checkWithoutLogin("<iq type='" + type + "' id='u' to='" + to + "'>" + child + "</iq>", reaches);
            return;
        }
        int reported = site.refusals.size();
        String reply = ask(senders.get(column), type, to, child);
        // The server answers a remote user as if it had no handler for a request that is only for its own users.
        boolean hidden = column == Column.REMOTE && to.equals(DOMAIN) && reply.contains("<service-unavailable");
        assertEquals(
                reaches, !hidden && !isRefusal(reply), column + " sent " + child + " to " + to + " and got " + reply);
        assertReported(!reaches, reported, to, reply);
    }

    /** Another server remembers that its stream was refused, so only its first attempt is reported. */
    private void assertReported(boolean expected, int earlier, String to, String reply) {
        List<String> all = List.copyOf(site.refusals);
        boolean streamRefused = reply.contains("<remote-server-not-found");
        String address = streamRefused ? Jid.of(to).domain() : to;
        assertEquals(
                expected,
                all.stream().skip(streamRefused ? 0 : earlier).anyMatch(line -> line.contains(address)),
                () -> reply + " in " + all.subList(earlier, all.size()));
    }

    private String ask(Sender sender, String type, String to, String child) throws IOException {
        String id = "m" + ++number;
        return sender.wire()
                .send("<iq type='" + type + "' id='" + id + "' from='" + sender.address()
                        + (to.isEmpty() ? "" : "' to='" + to) + "'>" + child + "</iq>")
                .until("<iq[^>]* id='" + id + "'[^>]*?(/>|>.*?</iq>)")
                .group();
    }

    /** Another server reports {@code remote-server-not-found} if this one refuses a stream for the domain. */
    private static boolean isRefusal(String reply) {
        return REFUSALS.stream().anyMatch(reply::contains) || reply.contains("<remote-server-not-found");
    }

    private void checkWithoutLogin(String stanza, boolean reaches) throws IOException {
        try (Wire wire = new Wire(site.servers.get(0).clients().get(0))) {
            wire.send("<stream:stream to='" + DOMAIN
                            + "' version='1.0' xmlns='jabber:client' xmlns:stream='http://etherx.jabber.org/streams'>")
                    .until("</stream:features>");
            int reported = site.refusals.size();
            String reply = wire.send(stanza).until("<stream:error>|<iq[^>]*>").group();
            assertEquals(reaches, !reply.contains("error"), stanza + " got " + reply);
            assertEquals(!reaches, site.refusals.size() > reported, stanza);
        }
    }

    private void checkMessage(Column column, String to, boolean reaches) throws IOException {
        String id = "m" + ++number;
        String start = "<message type='chat' id='" + id + "' to='" + to + "'";
        String end = "><body>" + (reaches ? "wanted " : "refused ") + id + "</body></message>";
        Wire recipient = peers.get(Jid.of(to).domain());
        if (column == Column.UNAUTHENTICATED) {
            checkWithoutLogin(start + end, reaches);
            return;
        }
        Sender sender = senders.get(column);
        int reported = site.refusals.size();
        sender.wire().send(start + " from='" + sender.address() + "'" + end);
        if (reaches) {
            String received = recipient.until("^.*?wanted " + id).group();
            assertFalse(received.contains("refused "), received);
        } else {
            String reply = sender.wire()
                    .until("<message(?=[^>]* id='" + id + "')[^>]* type='error'.*?</message>")
                    .group();
            assertReported(true, reported, to, reply);
            checkMessage(Column.ACCOUNT, to, true);
        }
    }

    /** A request without {@code to} goes to the sender's own account, for which a feature may have registered it too. */
    @ParameterizedTest
    @EnumSource(names = {"ANONYMOUS", "VISITOR", "GUEST"})
    void aRequestWithoutRecipientOpensNothing(Column column) throws IOException {
        Sender sender = senders.get(column);
        String own = Jid.of(sender.address()).bare().toString();
        for (String to : List.of("", own)) {
            Set<String> answered = new TreeSet<>();
            for (DeclaredHandler handler : handlers) {
                if (handler instanceof DeclaredHandler.Request request
                        && Set.of(IqHandlerScope.SERVER, IqHandlerScope.ACCOUNT).contains(request.scope())) {
                    String type = request.type().name().toLowerCase(Locale.ROOT);
                    int reported = site.refusals.size();
                    String reply = ask(
                            sender,
                            type,
                            to,
                            Element.of(request.name(), request.namespace())
                                    .build()
                                    .toString());
                    assertReported(isRefusal(reply), reported, own, reply);
                    assertFalse(reply.contains(TARGET) || reply.contains("internal "), reply);
                    if (!isRefusal(reply) && !reply.contains("<service-unavailable")) {
                        answered.add(type + " " + request.name() + " " + request.namespace());
                    }
                }
            }
            assertEquals(new TreeSet<>(OWN_REQUESTS), answered);
        }
    }

    @TestFactory
    Stream<DynamicTest> whateverMayBeAskedMayBeAnswered() {
        return senders.keySet().stream()
                .flatMap(asker -> senders.keySet().stream()
                        .filter(asked -> asked != asker)
                        .map(asked ->
                                DynamicTest.dynamicTest(asker + " asks " + asked, () -> checkAnswer(asker, asked))));
    }

    private void checkAnswer(Column asker, Column asked) throws IOException {
        Sender from = senders.get(asker);
        Sender to = senders.get(asked);
        boolean arrives = switch (asker) {
            case ACCOUNT -> true;
            case GATEWAY, BRIDGE -> asked != Column.REMOTE;
            case REMOTE -> asked == Column.ACCOUNT;
            default -> false;
        };
        int reported = site.refusals.size();
        String id = "m" + ++number;
        from.wire().send(iq("get", id, from, to, "<ping xmlns='urn:xmpp:ping'/>"));
        if (arrives) {
            to.wire().until("<iq[^>]* id='" + id + "'.*?</iq>");
            to.wire().send(iq("result", id, to, from, ""));
        }
        String reply = from.wire()
                .until("<iq[^>]* id='" + id + "'[^>]*?(/>|>.*?</iq>)")
                .group();
        assertEquals(arrives, reply.contains("type='result'"), reply);
        assertReported(!arrives, reported, to.address(), reply);
    }

    private static String iq(String type, String id, Sender from, Sender to, String child) {
        return "<iq type='" + type + "' id='" + id + "' from='" + from.address() + "' to='" + to.address() + "'>"
                + child + "</iq>";
    }

    @ParameterizedTest
    @EnumSource(names = {"ANONYMOUS", "VISITOR", "GUEST"})
    void aRequestPermitsOnlyOneResponse(Column column) throws IOException {
        Sender sender = senders.get(column);
        Sender account = senders.get(Column.ACCOUNT);
        checkAnswer(Column.ACCOUNT, column);
        int reported = site.refusals.size();

        sender.wire().send(iq("result", "unasked", sender, account, ""));
        ask(sender, "get", "", DISCOVERY);

        assertReported(true, reported, account.address(), "");
        assertFalse(receivedUntilNow(account, target()).contains("unasked"));
    }

    @Test
    void onlyAccountsReceiveWhatIsMeantForAllUsers() throws IOException {
        Sender colleague = senders.get(Column.ACCOUNT);
        Map<Column, String> received = new EnumMap<>(Column.class);
        for (Sender each : senders.values()) {
            receivedUntilNow(each, target());
        }
        for (Column column : List.of(Column.ANONYMOUS, Column.VISITOR, Column.GUEST, Column.ACCOUNT)) {
            received.put(
                    column,
                    senders.get(column)
                            .wire()
                            .send(
                                    "<presence><status>status of " + column
                                            + "</status></presence><iq type='get' id='roster'><query xmlns='jabber:iq:roster'/></iq>")
                            .until("^.*?id='roster'")
                            .group());
        }
        colleague.wire().send("<presence to='" + GROUP_ROOM + "/user'><x xmlns='" + Conference.MUC + "'/></presence>");
        received.merge(Column.ACCOUNT, colleague.wire().until("^.*?code='110'").group(), String::concat);

        Sender service = client("jvb", "auth." + MEET);
        service.wire().send("<presence/>").until("<presence");
        ask(service, "get", "", DISCOVERY);

        String seenByStaff = actAsStaff();

        received.merge(
                Column.ACCOUNT,
                colleague.wire().until("^.*?internal announcement").group(),
                String::concat);
        for (Column column : senders.keySet()) {
            String all = received.getOrDefault(column, "") + receivedUntilNow(senders.get(column), target());
            for (String text :
                    List.of(TARGET, "internal status", "internal talk", "internal notice", "internal announcement")) {
                assertEquals(column == Column.ACCOUNT, all.contains(text), column + " and " + text + ": " + all);
            }
            assertEquals(column == Column.ACCOUNT, all.contains("internal "), column + " received " + all);
            assertEquals(column == Column.ACCOUNT, seenByStaff.contains("status of " + column), seenByStaff);
        }
        assertFalse(seenByStaff.contains("guest@") || seenByStaff.contains("jvb@"), seenByStaff);
        assertFalse(receivedUntilNow(service, target()).contains("internal "));
    }

    /** Lets a member of the staff address all colleagues in every way, and returns what that member learns about others. */
    private String actAsStaff() throws IOException {
        Sender staff = target();
        String seen = ask(staff, "get", "", "<query xmlns='jabber:iq:roster'/>")
                + ask(
                        staff,
                        "get",
                        GROUP_ROOM,
                        "<query xmlns='" + Conference.MUC + "#admin'><item affiliation='owner'/></query>")
                + staff.wire()
                        .send("<presence><status>internal status</status></presence>")
                        .until("^.*?status of ACCOUNT")
                        .group()
                + staff.wire()
                        .send("<presence to='" + GROUP_ROOM + "/target'><x xmlns='" + Conference.MUC
                                + "'/></presence><message type='groupchat' to='" + GROUP_ROOM
                                + "'><body>internal talk</body></message>")
                        .until("^.*?internal talk")
                        .group();
        String command =
                "<command xmlns='http://jabber.org/protocol/commands' node='http://jabber.org/protocol/admin#announce'";
        String session = ask(staff, "set", DOMAIN, command + "/>").replaceAll("(?s).*( sessionid='[^']*').*", "$1");
        String done = ask(
                staff,
                "set",
                DOMAIN,
                command + session
                        + "><x xmlns='jabber:x:data' type='submit'><field var='announcement'><value>internal announcement</value></field></x></command>");
        assertTrue(done.contains("completed"), done);
        return seen;
    }

    @Test
    void discoveryListsOnlyWhatAGuestReaches() throws IOException {
        String items = "<query xmlns='http://jabber.org/protocol/disco#items'/>";
        assertTrue(ask(senders.get(Column.ACCOUNT), "get", DOMAIN, items).contains("conference." + DOMAIN));
        assertFalse(ask(senders.get(Column.GUEST), "get", DOMAIN, items).contains("<item"));
    }

    @ParameterizedTest
    @EnumSource(names = {"ANONYMOUS", "GUEST"})
    void anOpenedRoomOpensNothingElseAndClosingItRemovesTheOccupant(Column column) throws Exception {
        Sender sender = senders.get(column);
        String users = column == Column.GUEST ? OpenedAddressStore.GUESTS : DOMAIN;
        Wire owner = senders.get(Column.ACCOUNT).wire();
        owner.send(join("owner")).until("code='110'");
        ask(
                senders.get(Column.ACCOUNT),
                "set",
                ROOM,
                "<query xmlns='" + Conference.MUC + "#owner'><x xmlns='jabber:x:data' type='submit'/></query>");
        String refusal = REFUSALS.get(0);
        sender.wire().send(join("visitor")).until(refusal);

        open(users, ROOM, true);
        sender.wire().send(join("visitor")).until("code='110'");
        sender.wire().send("<message type='chat' to='" + ROOM + "/owner'><body>in private</body></message>");
        owner.until("in private");
        sender.wire()
                .send("<message to='" + ROOM + "'><x xmlns='" + Conference.MUC + "#user'><invite to='target@" + DOMAIN
                        + "'/></x></message>")
                .until(refusal);
        checkRequest(column, "get", "conference." + DOMAIN, DISCOVERY, false);
        checkRequest(Column.VISITOR, "get", ROOM, DISCOVERY, false);

        open(users, ROOM, false);
        owner.until("<presence(?=[^>]*/visitor')[^>]*type='unavailable'");
        checkRequest(column, "get", ROOM, DISCOVERY, false);
    }

    @Test
    void openingTheDomainOfAccountsDoesNotOpenTheRelays() throws Exception {
        String relays = "<services xmlns='urn:xmpp:extdisco:2'/>";
        open(DOMAIN, DOMAIN, true);
        checkMessage(Column.ANONYMOUS, "target@" + DOMAIN + "/r", true);
        checkRequest(Column.ANONYMOUS, "get", DOMAIN, relays, false);
        open(DOMAIN, DOMAIN, false);
        open(DOMAIN, OpenedAddressStore.RELAYS, true);
        checkRequest(Column.ANONYMOUS, "get", DOMAIN, relays, true);
        open(DOMAIN, OpenedAddressStore.RELAYS, false);
    }

    private static String join(String nickname) {
        return "<presence to='" + ROOM + "/" + nickname + "'><x xmlns='" + Conference.MUC + "'/></presence>";
    }

    private void open(String users, String address, boolean open) throws Exception {
        await(new OpenedAddressStore.Entry(users, address)
                .setting()
                .set(site.cluster.node(0).tables, open ? true : null));
    }
}

package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.server.TestCluster.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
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
import org.trestle.auth.accounts.AnonymousUsernames;
import org.trestle.auth.callbridge.Secret;
import org.trestle.base.budget.PrincipalClass;
import org.trestle.node.Capabilities;
import org.trestle.protocol.call.CallProtocol;
import org.trestle.protocol.connector.ConnectorProtocol;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.Element;
import org.trestle.runtime.pki.TestCa.CertificateSpec;
import org.trestle.xmpp.feature.AccountsOnlyIqHandler;
import org.trestle.xmpp.feature.DeclaredHandler;
import org.trestle.xmpp.feature.DiscoInfo;
import org.trestle.xmpp.feature.IqHandlerScope;
import org.trestle.xmpp.feature.ReachPolicy;
import org.trestle.xmpp.policy.BridgeGuestStore;
import org.trestle.xmpp.policy.OpenedAddressStore;

/**
 * Checks, through real connections and with default settings, what each class of principal can reach. The table on the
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
            new Row("The list of nodes, for connectors", "-----yyy", "server nodes " + ConnectorProtocol.NAMESPACE),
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

    private record Sender(Wire wire, String address, String server) {}

    private final Map<Column, Sender> senders = new EnumMap<>(Column.class);
    private final Map<String, Wire> peers = new HashMap<>();
    private FederatedNetwork network;
    private FederatedNetwork.Site site;
    private List<DeclaredHandler> handlers;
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
        await(node.accounts.addGuest(
                "guest@" + DOMAIN, "secret", site.cluster.timers.now().plus(Duration.ofDays(36_500))));
        await(new BridgeGuestStore(node).add("guest@" + DOMAIN, "own@cb1." + DOMAIN));
        for (String name : List.of("irc", "sms")) {
            await(node.callBridges.gateways().add(name, Secret.of("secret-of-" + name)));
        }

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
        String reply = ask(senders.get(column), type, to, child);
        // The server answers a remote user as if it had no handler for a request that is only for its own users.
        boolean hidden = column == Column.REMOTE && to.equals(DOMAIN) && reply.contains("<service-unavailable");
        assertEquals(
                reaches, !hidden && !isRefusal(reply), column + " sent " + child + " to " + to + " and got " + reply);
    }

    private String ask(Sender sender, String type, String to, String child) throws IOException {
        String id = "m" + ++number;
        return sender.wire()
                .send("<iq type='" + type + "' id='" + id + "' from='" + sender.address() + "' to='" + to + "'>" + child
                        + "</iq>")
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
            String reply = wire.send(stanza).until("<stream:error>|<iq[^>]*>").group();
            assertEquals(reaches, !reply.contains("error"), stanza + " got " + reply);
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
        sender.wire().send(start + " from='" + sender.address() + "'" + end);
        if (reaches) {
            String received = recipient.until("^.*?wanted " + id).group();
            assertFalse(received.contains("refused "), received);
        } else {
            sender.wire().until("<message(?=[^>]* id='" + id + "')[^>]* type='error'");
            checkMessage(Column.ACCOUNT, to, true);
        }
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

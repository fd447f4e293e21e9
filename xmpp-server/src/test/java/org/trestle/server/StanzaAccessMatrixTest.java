package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.server.TestCluster.await;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.accounts.AnonymousUsernames;
import org.trestle.auth.callbridge.Secret;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.PrincipalClass;
import org.trestle.base.budget.RequestCost;
import org.trestle.base.budget.RequestCostLimiter;
import org.trestle.cluster.api.Change;
import org.trestle.feature.devices.Revocation;
import org.trestle.feature.federation.FederatedNetwork;
import org.trestle.feature.jitsi.Conference;
import org.trestle.node.Capabilities;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.feature.AccountsOnlyIqHandler;
import org.trestle.xmpp.feature.DeclaredHandler;
import org.trestle.xmpp.feature.DiscoInfo;
import org.trestle.xmpp.feature.FeatureDispatcher;
import org.trestle.xmpp.session.DeviceNames;

/**
 * Sends a request to every registered stanza handler, from every class of principal and after every kind of revocation. The
 * cases are generated from the declarations, so a new handler is covered as soon as it is registered.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("slow")
@Tag("selection")
final class StanzaAccessMatrixTest {
    private static final String DOMAIN = TestCluster.DOMAIN;
    private static final String GUARD_TEXTS =
            "(?s).*(not available to your kind of address|" + AccountsOnlyIqHandler.REFUSAL.text() + ").*";
    private static final String OPEN = "<stream:stream to='" + DOMAIN
            + "' version='1.0' xmlns='jabber:client' xmlns:stream='http://etherx.jabber.org/streams'>";

    /** So many responses cost more than any other work that is charged meanwhile. */
    private static final int RESPONSES = 50;

    /** A connected principal. {@code account} is its bare JID at the tested server, if it has one. */
    private record Sender(
            Wire wire, String address, @Nullable String account, boolean subscribed) {}

    private final Map<PrincipalClass, Sender> senders = new EnumMap<>(PrincipalClass.class);
    private FederatedNetwork network;
    private FederatedNetwork.Site site;
    private Accounts accounts;
    private List<DeclaredHandler> handlers;

    /** The handlers of presence, of IQ responses and of non-stanza elements, which have no reply. */
    private List<DeclaredHandler> oneWayHandlers;

    private int number;

    @BeforeAll
    void connect() throws Exception {
        network = new FederatedNetwork(Capabilities.declarations());
        site = network.site(DOMAIN, 1);
        await(site.cluster
                .node(0)
                .tables
                .commit(Conference.addInstallation(Change.of(), DOMAIN).build()));
        // ReachMatrixTest covers the default, in which routing refuses most of these requests before any handler does.
        site.cluster.openToTemporaryUsers(DOMAIN);
        accounts = site.cluster.node(0).accounts;
        Map<Boolean, List<DeclaredHandler>> byKind = site.cluster.node(0).core.features().declaredHandlers().stream()
                .collect(Collectors.partitioningBy(handler -> oneWayInput(handler, "") == null));
        handlers = byKind.get(true);
        oneWayHandlers = byKind.get(false);
        for (String name : List.of("alice", "user", "friend", "stranger")) {
            await(accounts.add(name + "@" + DOMAIN, "secret", false));
        }
        await(accounts.addGuest(
                "guest@" + DOMAIN, "secret", site.cluster.timers.now().plus(Duration.ofDays(36_500))));
        senders.put(PrincipalClass.ACCOUNT, local("user", true));
        senders.put(PrincipalClass.GUEST, local("guest", false));
        senders.put(PrincipalClass.ANONYMOUS, local(AnonymousUsernames.next(), false));
        senders.put(
                PrincipalClass.REMOTE,
                new Sender(network.site("b.test", 1).client(0, "far"), "far@b.test/r", null, true));
        Wire component = Wire.component(site.servers.get(0).components().get(0), "cb1", "secret-of-cb1");
        component.until("<handshake");
        senders.put(PrincipalClass.COMPONENT, new Sender(component, "cb1." + DOMAIN, null, false));
        await(site.cluster.node(0).callBridges.gateways().add("irc", Secret.of("secret-of-irc")));
        Wire gateway = Wire.component(site.servers.get(0).components().get(0), "irc", "secret-of-irc");
        gateway.until("<handshake");
        senders.put(PrincipalClass.GATEWAY, new Sender(gateway, "irc." + DOMAIN, null, false));

        Wire friend = site.available(0, "friend");
        for (Sender sender : senders.values()) {
            if (sender.subscribed()) {
                sender.wire().send("<presence type='subscribe' to='friend@" + DOMAIN + "'/>");
                friend.until("type=.subscribe.");
                friend.send("<presence type='subscribed' to='"
                                + Jid.of(sender.address()).bare()
                                + "'/><iq type='get' id='r'><query xmlns='jabber:iq:roster'/></iq>")
                        .until("id=.r.");
            }
        }
    }

    private Sender local(String name, boolean subscribed) throws IOException {
        return new Sender(site.client(0, name), name + "@" + DOMAIN + "/r", name + "@" + DOMAIN, subscribed);
    }

    @AfterAll
    void close() throws Exception {
        Wire.closeAll();
        network.close();
    }

    @TestFactory
    Stream<DynamicTest> everyHandlerAppliesItsRuleToEveryClassOfPrincipal() {
        assertTrue(handlers.size() > 50, "the features have registered their handlers");
        for (DeclaredHandler handler : handlers) {
            if (handler instanceof DeclaredHandler.Service service) {
                assertTrue(
                        site.servers.get(0).core().features().isServiceDomain(domainOf(service)),
                        service + " can be reached");
            }
        }
        return handlers.stream()
                .flatMap(handler -> Stream.of(PrincipalClass.values())
                        .filter(type -> canAddress(handler, type))
                        .map(type -> DynamicTest.dynamicTest(type + " " + handler, () -> check(handler, type))));
    }

    @TestFactory
    Stream<DynamicTest> oneWayHandlersRefuseUnauthenticatedClients() {
        assertTrue(oneWayHandlers.size() >= 5, "the features have registered their handlers");
        return oneWayHandlers.stream()
                .map(handler -> DynamicTest.dynamicTest(handler.toString(), () -> {
                    assertFalse(handler.policy().access().admits(PrincipalClass.UNAUTHENTICATED));
                    try (Wire wire = new Wire(site.servers.get(0).clients().get(0))) {
                        wire.send(OPEN).until("</stream:features>");
                        wire.send(oneWayInput(handler, "")).until("<stream:error>");
                    }
                }));
    }

    @TestFactory
    Stream<DynamicTest> oneWayHandlersChargeTheSessionsThatTheyAdmit() {
        return oneWayHandlers.stream()
                .flatMap(handler -> Stream.of(PrincipalClass.ACCOUNT, PrincipalClass.GUEST, PrincipalClass.ANONYMOUS)
                        .filter(handler.policy().access()::admits)
                        .map(type -> DynamicTest.dynamicTest(type + " " + handler, () -> checkCharge(handler, type))));
    }

    /** The guard charges a response only if it passes it on, so the charge shows whether the handler has run. */
    @TestFactory
    Stream<DynamicTest> responseHandlersApplyTheirRuleToEveryClassOfPrincipal() {
        List<DeclaredHandler> responseHandlers = oneWayHandlers.stream()
                .filter(DeclaredHandler.Responses.class::isInstance)
                .toList();
        assertTrue(responseHandlers.size() >= 4, "the features have registered their handlers");
        RequestCostLimiter costs = site.servers.get(0).core().features().requestCosts();
        return responseHandlers.stream()
                .flatMap(handler -> senders.keySet().stream()
                        .filter(type -> type != PrincipalClass.COMPONENT)
                        .map(type -> DynamicTest.dynamicTest(type + " " + handler, () -> {
                            Sender sender = senders.get(type);
                            long before = costs.chargedUnits();
                            sender.wire()
                                    .send(oneWayInput(handler, sender.address()).repeat(RESPONSES) + ping())
                                    .until(reply());
                            long units = costs.chargedUnits() - before;
                            assertEquals(
                                    handler.policy().access().admits(type),
                                    units >= RESPONSES * handler.policy().cost().units(),
                                    units + " units were charged");
                        })));
    }

    private void checkCharge(DeclaredHandler handler, PrincipalClass type) throws IOException {
        Sender sender = senders.get(type);
        RequestCostLimiter costs = site.servers.get(0).core().features().requestCosts();
        long before = costs.chargedUnits();
        sender.wire().send(oneWayInput(handler, sender.address()) + ping()).until(reply());
        long ping = RequestCost.MEMORY.units();
        assertTrue(
                costs.chargedUnits() - before >= ping + handler.policy().cost().units());
    }

    /** Returns input that reaches a handler without a reply, or null if the handler answers requests. */
    private static @Nullable String oneWayInput(DeclaredHandler handler, String from) {
        if (handler instanceof DeclaredHandler.Nonza nonza) {
            return "<" + nonza.name() + " xmlns='" + nonza.namespace() + "'/>";
        } else if (handler instanceof DeclaredHandler.Responses responses) {
            return "<iq type='result' id='" + responses.prefix() + "-1' to='" + DOMAIN + "'"
                    + (from.isEmpty() ? "" : " from='" + from + "'") + "/>";
        } else if (handler instanceof DeclaredHandler.Subscriptions) {
            return "<presence type='subscribe' to='nobody@" + DOMAIN + "'"
                    + (from.isEmpty() ? "" : " from='" + from + "'") + "/>";
        }
        return handler instanceof DeclaredHandler.PresenceListener ? "<presence/>" : null;
    }

    private String ping() {
        return "<iq type='get' id='m" + ++number + "' to='" + DOMAIN + "'><ping xmlns='urn:xmpp:ping'/></iq>";
    }

    /** Runs last, because it leaves the senders with an hour of debt. */
    @TestFactory
    @Order(Integer.MAX_VALUE)
    Stream<DynamicTest> everyHandlerRefusesAPrincipalThatHasUsedItsAllowance() throws Exception {
        FeatureDispatcher features = site.servers.get(0).core().features();
        List<Principal> principals = new ArrayList<>();
        senders.values().forEach(sender -> principals.add(features.services().principalOf(Jid.of(sender.address()))));
        for (Principal principal : principals) {
            for (String payer : principal.payers()) {
                features.requestCosts()
                        .allowances()
                        .charge(
                                payer,
                                120 * RequestCostLimiter.REQUEST_UNITS.limit().burst());
            }
        }
        String ping = "<iq type='get' id='p' to='" + DOMAIN + "'><ping xmlns='urn:xmpp:ping'/></iq>";
        String pong = site.client(0, "stranger")
                .send(ping)
                .until("<iq[^>]* id='p'[^>]*>")
                .group();
        assertTrue(pong.contains("type='result'"), "another account on the same network is served: " + pong);
        checkOneWayRefusals();
        return handlers.stream()
                .flatMap(handler -> Stream.of(PrincipalClass.values())
                        .filter(type -> canAddress(handler, type)
                                && handler.policy().access().admits(type))
                        .map(type -> DynamicTest.dynamicTest(type + " " + handler, () -> checkRefusal(handler, type))));
    }

    private void checkOneWayRefusals() throws IOException {
        Wire account = senders.get(PrincipalClass.ACCOUNT).wire();
        for (DeclaredHandler handler : oneWayHandlers) {
            // The stream stays open in every case.
            String output = account.send(oneWayInput(handler, "") + ping())
                    .until("^.*?" + reply())
                    .group();
            assertEquals(
                    handler instanceof DeclaredHandler.Subscriptions,
                    output.matches(
                            "(?s).*<presence[^>]*type='error'.*" + RequestCostLimiter.REFUSAL + ".*</presence>.*"),
                    output);
        }
        // The other server drops an error for a bare JID, so the recipient has to show that the request was refused.
        Wire recipient = site.available(0, "stranger");
        String to = " to='stranger@" + DOMAIN + "'";
        senders.get(PrincipalClass.REMOTE)
                .wire()
                .send("<presence type='subscribe'" + to + "/><message type='chat'" + to
                        + "><body>next</body></message>");
        String received = recipient.until("^.*?next").group();
        assertFalse(received.contains("subscribe"), received);
    }

    private void checkRefusal(DeclaredHandler handler, PrincipalClass type) throws IOException {
        Sender sender = senders.get(type);
        if (type == PrincipalClass.UNAUTHENTICATED) {
            sender = new Sender(new Wire(site.servers.get(0).clients().get(0)), "", null, false);
            sender.wire().send(OPEN).until("</stream:features>");
        }
        String reply =
                sender.wire().send(request(handler, sender)).until(reply()).group();
        if (type == PrincipalClass.REMOTE && reply.matches("(?s).*<(service-unavailable|remote-server-not-found).*")) {
            return; // Federation has refused the request before it could reach the handler.
        }
        assertEquals(type != PrincipalClass.COMPONENT, reply.contains(RequestCostLimiter.REFUSAL), reply);
    }

    private boolean canAddress(DeclaredHandler handler, PrincipalClass type) {
        return type == PrincipalClass.UNAUTHENTICATED
                || (!(handler instanceof DeclaredHandler.PreAuthRequest)
                        && recipient(handler, senders.get(type)) != null);
    }

    private void check(DeclaredHandler handler, PrincipalClass type) throws Exception {
        AccessRule rule = handler.policy().access();
        assertEquals(
                handler instanceof DeclaredHandler.PreAuthRequest,
                rule == AccessRule.EVERYONE,
                "only pre-authentication requests are open to everyone");
        assertNotEquals(AccessRule.OPERATORS, rule, "this rule is for HTTP routes");
        if (type == PrincipalClass.UNAUTHENTICATED) {
            checkUnauthenticated(handler);
            return;
        }
        Sender sender = senders.get(type);
        String reply =
                sender.wire().send(request(handler, sender)).until(reply()).group();
        if (!rule.admits(type)) {
            assertTrue(
                    reply.contains("<error") && (type == PrincipalClass.REMOTE || reply.matches(GUARD_TEXTS)), reply);
        } else {
            assertFalse(reply.contains("internal-server-error") || reply.contains("your kind of address"), reply);
        }
    }

    private void checkUnauthenticated(DeclaredHandler handler) throws IOException {
        try (Wire wire = new Wire(site.servers.get(0).clients().get(0))) {
            wire.send(OPEN).until("</stream:features>");
            String reply = wire.send(request(handler, new Sender(wire, "", "user@" + DOMAIN, true)))
                    .until("<stream:error>|" + reply())
                    .group();
            assertTrue(
                    handler instanceof DeclaredHandler.PreAuthRequest
                            ? reply.startsWith("<iq")
                            : reply.contains("error"),
                    reply);
        }
    }

    @ParameterizedTest
    @EnumSource
    void noHandlerServesARevokedSession(Revocation revocation) throws Exception {
        try (Wire wire = site.client(0, "alice")) {
            Sender alice = new Sender(wire, Revocation.ALICE + "/r", Revocation.ALICE, true);
            Executor loop = Objects.requireNonNull(
                            site.servers.get(0).core().features().services().localSession(Jid.of(alice.address())))
                    .loop();
            revocation.apply(accounts, DeviceNames.ofResource(Revocation.ALICE, "r"));
            // The session ends in a task on its event loop, which may read input before it runs that task.
            await(CompletableFuture.runAsync(() -> {}, loop));
            StringBuilder requests = new StringBuilder();
            handlers.forEach(handler -> requests.append(request(handler, alice)));
            oneWayHandlers.forEach(handler -> requests.append(oneWayInput(handler, "")));
            String output = wire.send(requests + "</stream:stream>")
                    .until("^.*</stream:stream>")
                    .group();
            assertTrue(output.startsWith("<stream:error>"), output);
        }
    }

    /** Returns the address at which the sender reaches the handler, or null if it cannot be in the handler's scope. */
    private static @Nullable String recipient(DeclaredHandler handler, Sender sender) {
        if (handler instanceof DeclaredHandler.Request request) {
            return switch (request.scope()) {
                case SERVER -> DOMAIN;
                case ACCOUNT -> sender.account();
                case SUBSCRIBER -> sender.subscribed() ? "friend@" + DOMAIN : null;
                case STRANGER -> "stranger@" + DOMAIN;
            };
        }
        return handler instanceof DeclaredHandler.Service service ? domainOf(service) : DOMAIN;
    }

    /** One handler serves all of Jitsi Meet's services except the focus, so the test addresses one of them. */
    private static String domainOf(DeclaredHandler.Service service) {
        return (service.name().equals("jitsi") ? "metadata" : service.name()) + "." + DOMAIN;
    }

    private String request(DeclaredHandler handler, Sender sender) {
        String type = "get";
        Element child = Element.of("query", DiscoInfo.INFO).build();
        if (handler instanceof DeclaredHandler.Request request) {
            type = request.type().name().toLowerCase(Locale.ROOT);
            child = Element.of(request.name(), request.namespace()).build();
        } else if (handler instanceof DeclaredHandler.PreAuthRequest request) {
            child = Element.of(request.name(), request.namespace()).build();
        }
        return "<iq type='" + type + "' id='m" + ++number + "' to='" + recipient(handler, sender) + "'"
                + (sender.address().isEmpty() ? "" : " from='" + sender.address() + "'") + ">" + child + "</iq>";
    }

    /** Returns the pattern of the reply to the latest request. */
    private String reply() {
        return "<iq[^>]* id='m" + number + "'[^>]*?(/>|>.*?</iq>)";
    }
}

package org.trestle.xmpp.feature;

import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.HandlerPolicy;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.RequestCostLimiter;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.endpoint.StanzaRouter;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;
import org.trestle.xmpp.route.LocalStanzaHandler;
import org.trestle.xmpp.route.RouteHooks;
import org.trestle.xmpp.route.ServiceDomainStanzaHandler;
import org.trestle.xmpp.session.InlineBindHandler;
import org.trestle.xmpp.session.PresenceRules;
import org.trestle.xmpp.session.SessionPushWakeupHook;
import org.trestle.xmpp.session.StreamNegotiationHooks;
import org.trestle.xmpp.session.UserSession;
import org.trestle.xmpp.stream.UnauthenticatedClient;

/**
 * Dispatches each request to the feature that registered for it, and answers all others with
 * {@code service-unavailable} (RFC 6120 8.4). Read-only after construction.
 */
public final class FeatureDispatcher implements LocalStanzaHandler, StreamNegotiationHooks, FeatureContext {

    private record Nonza(String name, String namespace) {}

    private final List<Feature> features;
    private final FeatureServices featureServices;
    private final RouteHooks hooks;
    private final StanzaRouter router;
    private final Supplier<List<String>> components;
    private final Product product;
    private final IqDispatcher requests;
    private final RequestCostLimiter requestCosts;
    private final AccessGuard guard;
    private final ReachPolicy reach;
    private final List<DeclaredHandler> declared = new ArrayList<>();
    private @Nullable PresenceRules rules;
    private BiPredicate<Presence, Principal> admitsSubscription = (presence, sender) -> true;
    private InboundPresenceHandler inbound = (presence, account, sender) -> false;
    private final List<Consumer<UserSession>> available = new ArrayList<>();
    private final Map<Nonza, Predicate<UserSession>> nonzas = new HashMap<>();
    private final Map<String, Consumer<Iq>> answers = new HashMap<>();
    private final List<UndeliverableMessageHandler> unreceived = new ArrayList<>();
    private final DomainServiceRegistry services = new DomainServiceRegistry();
    private final MessageStorageHooks storedMessages = new MessageStorageHooks();
    private final PrivilegeHooks privileges = new PrivilegeHooks();
    private final Map<String, IqHandler> credentialIssuers = new HashMap<>();
    private Predicate<String> urlHostDomains = domain -> false;
    private final List<AdHocCommand> commands = new ArrayList<>();
    private Function<BareJid, Element> rosters =
            account -> Element.of("query", "jabber:iq:roster").build();
    private final DiscoRegistry discovery = new DiscoRegistry();
    private SessionPushWakeupHook wakeup = SessionPushWakeupHook.NONE;
    private volatile Predicate<String> reserved = domain -> false;
    private final Map<String, PreAuthIqHandler> preAuthHandlers = new HashMap<>();
    private final Map<Stage, List<Supplier<@Nullable Element>>> advertised = new EnumMap<>(Stage.class);
    private final List<Function<FullJid, List<Stanza>>> welcomes = new ArrayList<>();
    private final List<String> inlineFeatures = new ArrayList<>();
    private final List<InlineBindHandler> inlineHandlers = new ArrayList<>();
    private Predicate<BareJid> essential = account -> false;
    private Predicate<BareJid> shortResumption = account -> false;

    private Function<String, @Nullable String> guestGroups = guest -> null;
    private final List<ListenerRegistration> subscriptions = new CopyOnWriteArrayList<>();
    private final List<ListenerRegistration> logDeliveries = new CopyOnWriteArrayList<>();

    /** Installs the features in order. */
    public FeatureDispatcher(
            List<Feature> features,
            FeatureServices featureServices,
            RouteHooks hooks,
            StanzaRouter router,
            Supplier<List<String>> components,
            Product product) {
        this.features = List.copyOf(features);
        this.featureServices = featureServices;
        this.hooks = hooks;
        this.router = router;
        this.components = components;
        this.product = product;
        this.requests = new IqDispatcher(router);
        this.requestCosts = new RequestCostLimiter(featureServices.timers()::nanos);
        this.guard = new AccessGuard(featureServices, requestCosts, services::serves);
        this.reach = new ReachPolicy(featureServices, services::serves);
        reach.install(hooks);
        for (Feature feature : features) {
            feature.install(this);
        }
    }

    @Override
    public void server(Iq iq, @Nullable StanzaSource requester) {
        if (iq.isRequest()) {
            requests.dispatch(iq, IqHandlerScope.SERVER, requester);
            return;
        }
        int hyphen = iq.id().indexOf('-');
        Consumer<Iq> handler = hyphen < 0 ? null : answers.get(iq.id().substring(0, hyphen));
        if (handler != null) {
            handler.accept(iq);
        }
    }

    /**
     * Handles an IQ request that is addressed to an account's bare JID. A sender that is not subscribed to the
     * account's presence gets the same response as if the account did not exist.
     */
    @Override
    public void account(Iq iq, BareJid account, @Nullable StanzaSource requester) {
        Jid from = iq.from();
        if (!iq.isRequest() || from == null) {
            return;
        }
        IqHandlerScope scope = from.bare().equals(account)
                ? IqHandlerScope.ACCOUNT
                : rules().isSubscriber(account, from) ? IqHandlerScope.SUBSCRIBER : IqHandlerScope.STRANGER;
        requests.dispatch(iq, scope, requester);
    }

    @Override
    public boolean presence(Presence presence, BareJid account, @Nullable StanzaSource sender) {
        Jid from = presence.from();
        // The subscription stanzas of this server's sessions were charged before the sender's roster changed.
        if (from != null
                && presence.type() != Presence.Type.PROBE
                && !featureServices.domains().test(from.domain())
                && !admitsSubscription.test(presence, featureServices.principalOf(from))) {
            return true;
        }
        return inbound.handle(presence, account, sender);
    }

    /** Returns the presence rules. */
    public PresenceRules rules() {
        PresenceRules chosen = rules;
        if (chosen == null) {
            throw new IllegalStateException("no feature has installed presence rules");
        }
        return new PresenceRulesHookDecorator(chosen, hooks, router, admitsSubscription, available);
    }

    @Override
    public boolean undeliverable(Message message, BareJid account, @Nullable StanzaSource sender, StanzaOrigin origin) {
        for (UndeliverableMessageHandler handler : unreceived) {
            if (handler.handle(message, account, sender, origin)) {
                return true;
            }
        }
        return false;
    }

    @Override
    public void iq(
            Iq.Type type,
            String name,
            String namespace,
            IqHandlerScope scope,
            HandlerPolicy policy,
            IqHandler handler) {
        declared.add(new DeclaredHandler.Request(type, name, namespace, scope, policy));
        requests.add(type, name, namespace, scope, request -> {
            StanzaError refusal = guard.refusal(policy, request.iq());
            if (refusal == null) {
                handler.handle(request);
            } else {
                request.refuse(refusal);
            }
        });
    }

    /** Returns the installed feature of this class, which must exist. */
    public <F extends Feature> F installed(Class<F> type) {
        return features.stream()
                .filter(type::isInstance)
                .map(type::cast)
                .findFirst()
                .orElseThrow();
    }

    /** Returns the limiter to which the requests for all stanza handlers are charged. */
    public RequestCostLimiter requestCosts() {
        return requestCosts;
    }

    /** Returns all registered stanza handlers with their policies. */
    public List<DeclaredHandler> declaredHandlers() {
        return List.copyOf(declared);
    }

    @Override
    public void disco(String namespace, IqHandlerScope scope) {
        discovery.feature(namespace, scope);
    }

    @Override
    public void command(AdHocCommand command) {
        commands.add(command);
    }

    @Override
    public List<AdHocCommand> commands() {
        return Collections.unmodifiableList(commands);
    }

    @Override
    public void rosters(Function<BareJid, Element> reader) {
        rosters = reader;
    }

    @Override
    public Element roster(BareJid account) {
        return rosters.apply(account);
    }

    @Override
    public DiscoRegistry discovery() {
        return discovery;
    }

    @Override
    public void advertise(Stage stage, Supplier<@Nullable Element> feature) {
        advertised.computeIfAbsent(stage, first -> new ArrayList<>()).add(feature);
    }

    @Override
    public void inlineBind(@Nullable String namespace, InlineBindHandler handler) {
        if (namespace != null) {
            inlineFeatures.add(namespace);
        }
        inlineHandlers.add(handler);
    }

    @Override
    public List<String> inlineBindFeatures() {
        return inlineFeatures;
    }

    @Override
    public List<InlineBindHandler> inlineBindHandlers() {
        return inlineHandlers;
    }

    @Override
    public List<Element> offered(boolean authenticated) {
        List<Element> offered = new ArrayList<>();
        Stage stage = authenticated ? Stage.AFTER_LOGIN : Stage.BEFORE_LOGIN;
        for (Supplier<@Nullable Element> feature : advertised.getOrDefault(stage, List.of())) {
            Element element = feature.get();
            if (element != null) {
                offered.add(element);
            }
        }
        return offered;
    }

    @Override
    public void preAuthIq(String name, String namespace, HandlerPolicy policy, PreAuthIqHandler handler) {
        declared.add(new DeclaredHandler.PreAuthRequest(name, namespace, policy));
        preAuthHandlers.put("{" + namespace + "}" + name, guard.charging(policy.cost(), handler));
    }

    @Override
    public @Nullable CompletionStage<Stanza> preAuthIq(String domain, Iq request, UnauthenticatedClient client) {
        Payload content = request.content();
        PreAuthIqHandler handler = preAuthHandlers.get("{" + content.firstNamespace() + "}" + content.firstName());
        return handler == null ? null : handler.handle(domain, request, client);
    }

    @Override
    public void groupGuests(Function<String, @Nullable String> groupOf) {
        guestGroups = groupOf;
    }

    /** Returns the group whose allowance a guest shares, or null. Thread-safe. */
    public @Nullable String groupOfGuest(String guest) {
        return guestGroups.apply(guest);
    }

    @Override
    public void markEssential(Predicate<BareJid> accounts) {
        essential = essential.or(accounts);
    }

    @Override
    public void reserveDomains(Predicate<String> domains) {
        reserved = reserved.or(domains);
    }

    @Override
    public void issueCredentials(String serviceType, IqHandler issuer) {
        credentialIssuers.put(serviceType, issuer);
    }

    @Override
    public @Nullable IqHandler credentialIssuer(String serviceType) {
        return credentialIssuers.get(serviceType);
    }

    @Override
    public void useUrlHosts(Predicate<String> domains) {
        urlHostDomains = urlHostDomains.or(domains);
    }

    @Override
    public boolean usesUrlHosts(String domain) {
        return urlHostDomains.test(domain);
    }

    @Override
    public boolean isReserved(String domain) {
        return reserved.test(domain);
    }

    @Override
    public void useShortResumption(Predicate<BareJid> accounts) {
        shortResumption = shortResumption.or(accounts);
    }

    @Override
    public void wakeup(SessionPushWakeupHook installed) {
        wakeup = installed;
    }

    public SessionPushWakeupHook wakeup() {
        return wakeup;
    }

    @Override
    public boolean isServiceDomain(String domain) {
        return services.serves(domain);
    }

    @Override
    public boolean needsShortResumption(BareJid account) {
        return shortResumption.test(account);
    }

    @Override
    public boolean isInfrastructure(BareJid account) {
        return essential.test(account);
    }

    @Override
    public void beforeBindResult(Function<FullJid, List<Stanza>> stanzas) {
        welcomes.add(stanzas);
    }

    @Override
    public List<Stanza> beforeBindResult(FullJid jid) {
        return welcomes.stream().flatMap(each -> each.apply(jid).stream()).toList();
    }

    @Override
    public void untilClosed(ListenerRegistration subscription) {
        subscriptions.add(subscription);
    }

    @Override
    public void whileSessionsRemain(ListenerRegistration subscription) {
        logDeliveries.add(subscription);
    }

    /**
     * Closes the subscriptions that the features have registered. If the whole node is stopping, those registered with
     * {@link #whileSessionsRemain} stay open.
     */
    public void close(boolean nodeStopping) {
        if (!nodeStopping) {
            logDeliveries.forEach(ListenerRegistration::close);
            logDeliveries.clear();
        }
        subscriptions.forEach(ListenerRegistration::close);
        subscriptions.clear();
    }

    @Override
    public Supplier<List<String>> components() {
        return components;
    }

    @Override
    public Product product() {
        return product;
    }

    @Override
    public FeatureServices services() {
        return featureServices;
    }

    @Override
    public ReachPolicy reach() {
        return reach;
    }

    @Override
    public RouteHooks route() {
        return hooks;
    }

    @Override
    public StanzaRouter router() {
        return router;
    }

    @Override
    public void nonza(String name, String namespace, HandlerPolicy policy, Consumer<UserSession> handler) {
        declared.add(new DeclaredHandler.Nonza(name, namespace, policy));
        nonzas.put(new Nonza(name, namespace), session -> {
            boolean admitted = guard.admitsAndCharges(policy, session);
            if (admitted) {
                handler.accept(session);
            }
            return admitted;
        });
    }

    /** Dispatches a non-stanza element to its feature. Returns false if no feature handles it. */
    public boolean nonza(UserSession session, Element element) {
        Predicate<UserSession> handler = nonzas.get(new Nonza(element.name(), element.namespace()));
        return handler != null && handler.test(session);
    }

    @Override
    public void onAvailable(String name, HandlerPolicy policy, Consumer<UserSession> listener) {
        declared.add(new DeclaredHandler.PresenceListener(name, policy));
        available.add(session -> {
            if (guard.admitsAndCharges(policy, session)) {
                listener.accept(session);
            }
        });
    }

    @Override
    public void iqResponses(String prefix, HandlerPolicy policy, Consumer<Iq> handler) {
        declared.add(new DeclaredHandler.Responses(prefix, policy));
        answers.put(prefix, response -> {
            if (guard.admitsResponse(policy, response)) {
                handler.accept(response);
            }
        });
    }

    @Override
    public void serve(String name, HandlerPolicy policy, ServiceDomainStanzaHandler service) {
        declared.add(new DeclaredHandler.Service(name, policy));
        services.add(new GuardedService(service, policy, guard, router));
    }

    @Override
    public MessageStorageHooks storedMessages() {
        return storedMessages;
    }

    @Override
    public PrivilegeHooks privileges() {
        return privileges;
    }

    @Override
    public boolean serverMessage(Message message, ConnectedPeer sender) {
        return privileges.handle(message, sender);
    }

    @Override
    public ServiceDomainStanzaHandler domains() {
        return services;
    }

    @Override
    public void undeliverable(UndeliverableMessageHandler handler) {
        unreceived.add(handler);
    }

    @Override
    public void presence(PresenceRules rules, HandlerPolicy subscriptions, InboundPresenceHandler inbound) {
        if (this.rules != null) {
            throw new IllegalStateException("two features have installed presence rules");
        }
        this.rules = rules;
        this.inbound = inbound;
        declared.add(new DeclaredHandler.Subscriptions(subscriptions));
        admitsSubscription = (presence, sender) -> {
            StanzaError refusal = guard.subscriptionRefusal(subscriptions, presence, sender);
            Stanza error = refusal == null ? null : refusal.error(presence);
            if (error != null) {
                router.route(error, null);
            }
            return refusal == null;
        };
    }

    @Override
    public Supplier<PresenceRules> presence() {
        return this::rules;
    }
}

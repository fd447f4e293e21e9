package org.trestle.xmpp.feature;

import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.HandlerPolicy;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.StanzaRouter;
import org.trestle.xmpp.route.RouteHooks;
import org.trestle.xmpp.route.ServiceDomainStanzaHandler;
import org.trestle.xmpp.session.InlineBindHandler;
import org.trestle.xmpp.session.PresenceRules;
import org.trestle.xmpp.session.SessionPushWakeupHook;
import org.trestle.xmpp.session.StreamNegotiationHooks;
import org.trestle.xmpp.session.UserSession;

/** The services and extension points that a feature can use while it is being installed. */
public interface FeatureContext {

    /**
     * Registers the handler for IQ requests with this child element. Senders that the policy does not admit are refused.
     *
     * @throws IllegalStateException if another feature has already registered one
     */
    void iq(Iq.Type type, String name, String namespace, IqHandlerScope scope, HandlerPolicy policy, IqHandler handler);

    /** Announces a namespace in the service discovery information of the server or of accounts (XEP-0030). */
    void disco(String namespace, IqHandlerScope scope);

    /** Returns the service discovery information of the server and its accounts. */
    DiscoRegistry discovery();

    /** Registers an ad-hoc command (XEP-0050). */
    void command(AdHocCommand command);

    /** Returns all commands in registration order. The list is complete once all features are installed. */
    List<AdHocCommand> commands();

    /**
     * Registers the function through which other features read an account's roster. It returns the {@code query}
     * element of {@code jabber:iq:roster}.
     */
    void rosters(Function<BareJid, Element> reader);

    /** Returns the roster of an account as an element, which is empty if the account has no roster. */
    Element roster(BareJid account);

    /**
     * Adds an element to the stream features that clients receive (RFC 6120 4.3.2). The supplier is called for each
     * stream on its event loop, and may return null.
     */
    void advertise(Stage stage, Supplier<@Nullable Element> feature);

    /** Registers the handler for IQ requests with this child element from clients that have not authenticated. */
    void preAuthIq(String name, String namespace, HandlerPolicy policy, PreAuthIqHandler handler);

    /** The stage of a stream at which a stream feature is offered. */
    enum Stage {
        /** Before the client has authenticated. */
        BEFORE_LOGIN,
        /** After authentication, together with resource binding. */
        AFTER_LOGIN
    }

    /**
     * Registers a predicate that identifies the accounts of programs that calls depend on, such as the Jitsi focus; see
     * {@link StreamNegotiationHooks#isInfrastructure}.
     */
    void markEssential(Predicate<BareJid> accounts);

    /** Registers the lookup of the group, such as a space, whose allowance a guest shares. It must be thread-safe. */
    void groupGuests(Function<String, @Nullable String> groupOf);

    /**
     * Forbids in-band registration at the matching domains, because any account at such a domain has special
     * privileges.
     */
    void reserveDomains(Predicate<String> domains);

    /** Answers the requests for credentials of this type of external service (XEP-0215 3.3), in place of the relays. */
    void issueCredentials(String serviceType, IqHandler issuer);

    /** Returns the handler that was registered with {@link #issueCredentials}, or null. Thread-safe. */
    @Nullable
    IqHandler credentialIssuer(String serviceType);

    /** Declares that the clients of these domains copy an external service's host into a URL, so IPv6 needs brackets. */
    void useUrlHosts(Predicate<String> domains);

    /** Whether {@link #useUrlHosts} applies to this domain. Thread-safe. */
    boolean usesUrlHosts(String domain);

    /** Whether a feature has {@linkplain #reserveDomains reserved} this domain. Thread-safe. */
    boolean isReserved(String domain);

    /** Limits the resumption timeout of these accounts; see {@link StreamNegotiationHooks#needsShortResumption}. */
    void useShortResumption(Predicate<BareJid> accounts);

    /**
     * Sets the handler that wakes the client of a disconnected, resumable session, for example with a push
     * notification. Only one feature may call this method.
     */
    void wakeup(SessionPushWakeupHook wakeup);

    /** Returns whether a {@linkplain #serve service} of this server handles the domain. Thread-safe. */
    boolean isServiceDomain(String domain);

    /** Registers stanzas to send to each client before its resource binding result. Runs on the client's event loop. */
    void beforeBindResult(Function<FullJid, List<Stanza>> stanzas);

    /**
     * Registers a handler for Bind 2 requests (XEP-0386).
     *
     * @param namespace the namespace to advertise as an inline feature, or null if clients do not request the feature
     */
    void inlineBind(@Nullable String namespace, InlineBindHandler handler);

    /** Closes the subscription when the server stops, after its streams have ended. */
    void untilClosed(ListenerRegistration subscription);

    /**
     * Like {@link #untilClosed}, for a subscription that delivers stanzas from the replicated log to sessions. This
     * kind of subscription is not closed during a node shutdown.
     *
     * <p>Clients can move their sessions to other nodes until this node has left the cluster. The new node of a session
     * delivers only the log entries after the move, so this node must keep delivering the earlier entries.
     */
    void whileSessionsRemain(ListenerRegistration subscription);

    /** Supplies the sorted domains of the components that are connected to any node. */
    Supplier<List<String>> components();

    /** Returns the name and version of this server. */
    Product product();

    /** Returns the cluster, the local sessions, the limits, the timers and the meter registry. */
    FeatureServices services();

    /** Returns the policy that closes all addresses to guests and anonymous users, unless a feature opens them. */
    ReachPolicy reach();

    /** Returns the hooks into stanza routing. */
    RouteHooks route();

    /** Returns the router for stanzas that the feature generates. It must not be used during installation. */
    StanzaRouter router();

    /**
     * Installs the presence rules. {@code inbound} receives subscriptions and probes from senders that are not local
     * accounts.
     *
     * @param subscriptions applies to the subscription stanzas of all senders
     * @throws IllegalStateException if another feature has already installed them
     */
    void presence(PresenceRules rules, HandlerPolicy subscriptions, InboundPresenceHandler inbound);

    /** Supplies the presence rules, which are available once all features are installed. */
    Supplier<PresenceRules> presence();

    /**
     * Registers the handler for a non-stanza element that a bound client sends. It runs on the client's event loop. For a
     * client that the policy does not admit, the element is unsupported.
     */
    void nonza(String name, String namespace, HandlerPolicy policy, Consumer<UserSession> handler);

    /**
     * Registers a listener for a session's initial available presence and each later change. It runs on the session's
     * event loop, for the sessions that the policy admits.
     *
     * @param name what the listener does, for the limits page
     */
    void onAvailable(String name, HandlerPolicy policy, Consumer<UserSession> listener);

    /**
     * Registers the handler for IQ responses to the server itself whose ID starts with {@code prefix} and a hyphen. It
     * runs on the sender's event loop. A response is dropped if the policy does not admit its sender, or if it comes from
     * another server that has used up its allowance.
     */
    void iqResponses(String prefix, HandlerPolicy policy, Consumer<Iq> handler);

    /**
     * Registers a service that handles its own domains. If several services claim a domain, the first one installed
     * gets it. Senders that the policy does not admit are refused.
     *
     * @param name the usual first label of its domains
     */
    void serve(String name, HandlerPolicy policy, ServiceDomainStanzaHandler service);

    /** Registers a handler for messages that no resource can receive. Handlers are tried in installation order. */
    void undeliverable(UndeliverableMessageHandler handler);

    /** Returns the object through which features access the message archives and the offline messages of accounts. */
    MessageStorageHooks storedMessages();

    /** Returns the object through which features serve privileged gateways. */
    PrivilegeHooks privileges();

    /**
     * Returns whether the account belongs to a program that calls depend on, such as the Jitsi focus; see
     * {@link #markEssential}. Thread-safe.
     */
    boolean isInfrastructure(BareJid account);

    /** The name and version of this program. */
    record Product(String name, String version) {}
}

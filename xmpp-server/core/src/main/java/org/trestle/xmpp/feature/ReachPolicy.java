package org.trestle.xmpp.feature;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.PrincipalClass;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.policy.OpenedAddressStore;
import org.trestle.xmpp.route.RouteHooks;
import org.trestle.xmpp.session.UserSession;

/**
 * Decides where guests and anonymous users may send stanzas. Anybody can become one, so every address is closed to them
 * unless a feature's {@link Rule} or the operator has opened it. A new service therefore needs no check of its own. They may
 * always answer an IQ request.
 *
 * <p>The policy is the first routing filter, and gives the same answer whether or not the recipient exists. Rules are added
 * while the features are installed. Thread-safe afterwards.
 */
public final class ReachPolicy {
    public static final StanzaError REFUSAL = StanzaError.of(
            StanzaError.Condition.NOT_ALLOWED, "this address or request is not open to guests and anonymous users");

    public static final String RELAY_NAMESPACE = "urn:xmpp:extdisco:2";

    /** The requests that every client needs to keep its session and to learn what it may use. */
    private static final Set<String> BASIC_NAMESPACES =
            Set.of("urn:xmpp:ping", DiscoInfo.INFO, "http://jabber.org/protocol/disco#items");

    private static final RouteHooks.Refusal REFUSED = new RouteHooks.Refusal(REFUSAL, true);

    /**
     * What a guest or an anonymous user is trying to reach.
     *
     * @param type {@link PrincipalClass#GUEST} or {@link PrincipalClass#ANONYMOUS}
     * @param request the namespace of an IQ request to one of the server's own domains, and otherwise empty
     * @param element the name of that request's element, and otherwise empty
     * @param forwarded whether a room sends the stanza for the user, as it does an invitation
     */
    public record Attempt(PrincipalClass type, Jid from, Jid to, String request, String element, boolean forwarded) {
        /** Returns whether this is a ping or a service discovery request to one of the server's own domains. */
        public boolean isBasicRequest() {
            return BASIC_NAMESPACES.contains(request);
        }
    }

    /** Opens the addresses that a feature's guests or anonymous users need. It runs on any event loop. */
    @FunctionalInterface
    public interface Rule {
        boolean opens(Attempt attempt);
    }

    private final FeatureServices services;
    private final Predicate<String> isServiceDomain;
    private final OpenedAddressStore opened;
    private final List<Rule> rules = new ArrayList<>();

    ReachPolicy(FeatureServices services, Predicate<String> isServiceDomain) {
        this.services = services;
        this.isServiceDomain = isServiceDomain;
        this.opened = new OpenedAddressStore(services.cluster().tables());
    }

    void install(RouteHooks hooks) {
        hooks.admissionFilter(this::filter);
        hooks.originatorFilter(this::filterForwarded);
    }

    public void add(Rule rule) {
        rules.add(rule);
    }

    /** Returns whether a user may send a message to an address. Service discovery lists no other addresses. */
    public boolean mayReach(Jid user, Jid address) {
        PrincipalClass type = services.principalOf(user).type();
        return !isRestricted(type) || isOpen(new Attempt(type, user, address, "", "", false));
    }

    private static boolean isRestricted(PrincipalClass type) {
        return type == PrincipalClass.GUEST || type == PrincipalClass.ANONYMOUS;
    }

    private RouteHooks.@Nullable Refusal filter(Stanza stanza, @Nullable StanzaSource source) {
        if (!(source instanceof UserSession session)
                || !isRestricted(session.principal().type())) {
            return null;
        }
        Jid from = stanza.from();
        Jid to = stanza.to();
        // A stanza with another sender is being forwarded by a service, which the session was allowed to reach.
        if (to == null || (from != null && !from.bare().equals(session.address().bare())) || isDeparture(stanza, to)) {
            return null;
        }
        if (stanza instanceof Iq iq && !iq.isRequest() && session.consumeRequestFrom(to)) {
            return null;
        }
        String request = "";
        String element = "";
        if (stanza instanceof Iq iq && to.local() == null && services.domains().test(to.domain())) {
            if (!iq.isRequest()) {
                return null; // The server discards a response that it has not asked for.
            }
            request = Objects.requireNonNullElse(iq.content().firstNamespace(), "");
            element = Objects.requireNonNullElse(iq.content().firstName(), "");
        }
        return isOpen(new Attempt(session.principal().type(), session.address(), to, request, element, false))
                ? null
                : REFUSED;
    }

    /** A user can always leave a room or a call, even one that has been closed to the user meanwhile. */
    private boolean isDeparture(Stanza stanza, Jid to) {
        return stanza instanceof Presence presence
                && presence.type() == Presence.Type.UNAVAILABLE
                && !services.domains().test(to.domain())
                && (isServiceDomain.test(to.domain())
                        || services.componentNames().isCallBridge(to.domain()));
    }

    /** The occupants of a room may talk to each other, but the room must not carry invitations out of the user's reach. */
    private RouteHooks.@Nullable Refusal filterForwarded(Jid originator, Stanza stanza) {
        Jid from = stanza.from();
        Jid to = stanza.to();
        if (!(stanza instanceof Message) || from == null || from.resource() != null || to == null) {
            return null;
        }
        PrincipalClass type = services.principalOf(originator).type();
        if (!isRestricted(type) || isOpen(new Attempt(type, originator, to, "", "", true))) {
            return null;
        }
        return new RouteHooks.Refusal(services.reported(stanza.withFrom(originator), REFUSAL));
    }

    private boolean isOpen(Attempt attempt) {
        Jid from = attempt.from();
        Jid to = attempt.to();
        if (to.bare().equals(from.bare())
                || (attempt.isBasicRequest() && to.domain().equals(from.domain()))) {
            return true;
        }
        for (Rule rule : rules) {
            if (rule.opens(attempt)) {
                return true;
            }
        }
        String users = attempt.type() == PrincipalClass.GUEST ? OpenedAddressStore.GUESTS : from.domain();
        if (opened.isOpen(users, OpenedAddressStore.ALL)) {
            return true;
        }
        return attempt.request().equals(RELAY_NAMESPACE)
                ? opened.isOpen(users, OpenedAddressStore.RELAYS)
                : opened.isOpen(users, to.domain())
                        || opened.isOpen(users, to.bare().toString());
    }
}

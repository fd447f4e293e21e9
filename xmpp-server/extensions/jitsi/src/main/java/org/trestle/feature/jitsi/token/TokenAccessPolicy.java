package org.trestle.feature.jitsi.token;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.session.UserSession;

/**
 * Decides which users may use a Jitsi Meet installation that requires tokens. An installation is identified by its
 * login domain. Call these methods only on the node of the user's session, because no other node has the session's
 * token. Thread-safe.
 */
public record TokenAccessPolicy(FeatureServices services) {
    public static final StanzaError TOKEN_REQUIRED = StanzaError.of(
            StanzaError.Condition.NOT_ALLOWED, "these meetings require a token; log in to their domain with one");

    /**
     * Returns whether a session may use the Jitsi Meet installation. It may if it has logged in to the installation's
     * domain with a token or a password, or if it is a guest and the operator allows guests. An installation that does
     * not require tokens admits everybody.
     */
    public boolean admits(String installation, UserSession session) {
        TokenSettings terms = terms(installation);
        Jid user = session.address();
        if (terms == null || user.domain().equals("guest." + installation)) {
            return true;
        }
        return user.domain().equals(installation)
                && (terms.guests()
                        || !session.query().token().isEmpty()
                        || !services.accounts().isAnonymous(user.bare().toString()));
    }

    /**
     * Returns whether a JID may use the installation. Call bridges are admitted, because the operator has authorized
     * them for every domain. A gateway is not, because its addresses stand for the users of another network.
     */
    boolean admits(String installation, Jid user) {
        UserSession session = session(user);
        return session != null
                ? admits(installation, session)
                : terms(installation) == null
                        || (services.componentNames().isCallBridge(user.domain())
                                && services.cluster().directory().active(user.domain()) != null);
    }

    /** Returns whether the user has logged in to the installation's domain with a token or an account. */
    public boolean isAuthenticated(String installation, Jid user) {
        return user.domain().equals(installation)
                && (claims(installation, user) != null
                        || !services.accounts().isAnonymous(user.bare().toString()));
    }

    /** Returns the {@code context} claim of the user's token, which is empty without a token. */
    public Map<?, ?> tokenContext(String installation, Jid user) {
        TokenClaims claims = claims(installation, user);
        return claims == null ? Map.of() : claims.context();
    }

    /** Returns the claims of the user's token if this installation has verified it, and otherwise null. */
    @Nullable
    TokenClaims claims(String installation, Jid user) {
        UserSession session = user.domain().equals(installation) ? session(user) : null;
        return session == null ? null : TokenClaims.of(session.query().token());
    }

    @Nullable
    TokenSettings terms(String installation) {
        return TokenSettings.of(services.cluster().tables(), installation);
    }

    private @Nullable UserSession session(Jid user) {
        Binding binding = user instanceof FullJid full
                ? services.cluster().directory().binding(full.bareJid().toString(), full.resource())
                : null;
        return binding != null && services.endpoints().get(binding.session()) instanceof UserSession session
                ? session
                : null;
    }
}

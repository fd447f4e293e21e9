package org.trestle.auth.sasl;

import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.scram.ScramUpgrade;

/** The SASL mechanisms of this server (RFC 6120 section 6.3). Thread-safe. */
public interface SaslMechanisms {

    /**
     * Returns the mechanisms to offer.
     *
     * @param domain the stream's normalised domain; empty for management accounts, which can use only PLAIN
     */
    SaslOffer offer(String domain, SaslConnectionProperties channel);

    /**
     * Returns the mechanisms to offer to a client that may have announced its account (XEP-0388 2.1).
     *
     * @param announced the normalised bare JID of this domain in the stream header's {@code from}, or null
     */
    default SaslOffer offer(String domain, SaslConnectionProperties channel, @Nullable String announced) {
        return offer(domain, channel);
    }

    /**
     * Begins an exchange.
     *
     * @param mechanism the name that the client chose
     * @param offer what this client was offered on this stream
     * @return null when the mechanism is not offered: answer {@code invalid-mechanism}
     */
    @Nullable
    SaslExchange start(String mechanism, SaslOffer offer);

    /** Returns the FAST mechanisms (XEP-0484) that accompany an offer. */
    default List<String> fastMechanisms(SaslOffer offer) {
        return List.of();
    }

    /** Begins the FAST part of a SASL2 login. Returns null if FAST is not supported. */
    default @Nullable FastLogin fast(SaslOffer offer, FastLogin.Parameters parameters) {
        return null;
    }

    /** Returns whether the password with which a client has authenticated is still valid for its account. */
    default boolean isCurrent(String domain, SaslStep.Success success) {
        return false;
    }

    /** Returns the names of the upgrade tasks (XEP-0480) that accompany an offer. */
    default List<String> upgradeTasks(SaslOffer offer) {
        return List.of();
    }

    /** Returns those of the requested upgrade tasks that the account needs. The client must have proved its password. */
    default List<ScramUpgrade> upgrades(SaslOffer offer, SaslStep.Success success, Collection<String> requested) {
        return List.of();
    }
}

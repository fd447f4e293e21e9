package org.trestle.server;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.sasl.SaslConnectionProperties;
import org.trestle.auth.sasl.SaslExchange;
import org.trestle.auth.sasl.SaslMechanisms;
import org.trestle.auth.sasl.SaslOffer;

/** Offers no SASL mechanisms. The tests bind their streams directly. */
public final class NoMechanisms implements SaslMechanisms {
    @Override
    public SaslOffer offer(String domain, SaslConnectionProperties channel) {
        return new SaslOffer(domain, channel, List.of(), List.of());
    }

    @Override
    public @Nullable SaslExchange start(String mechanism, SaslOffer offer) {
        return null;
    }
}

package org.trestle.feature.jitsi.token;

import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.attempts.LoginRefusal;
import org.trestle.auth.sasl.FastLogin;
import org.trestle.auth.sasl.SaslConnectionProperties;
import org.trestle.auth.sasl.SaslExchange;
import org.trestle.auth.sasl.SaslMechanisms;
import org.trestle.auth.sasl.SaslOffer;
import org.trestle.auth.sasl.SaslStep;
import org.trestle.auth.scram.ScramUpgrade;
import org.trestle.cluster.api.Tables;

/**
 * On a domain that requires tokens, lets SASL ANONYMOUS succeed only if the connection URL contains a valid token.
 * Other mechanisms are unchanged.
 */
public final class TokenMechanisms implements SaslMechanisms {
    private static final String ANONYMOUS = "ANONYMOUS";

    private final Tables tables;
    private final SaslMechanisms others;
    private final TokenVerifier check;

    public TokenMechanisms(Tables tables, SaslMechanisms others, InstantSource clock, LongSupplier nanos) {
        this.tables = tables;
        this.others = others;
        this.check = new TokenVerifier(new KeyServerClient(new PublicKeyCache(KeyDownloader::download, nanos)), clock);
    }

    @Override
    public SaslOffer offer(String domain, SaslConnectionProperties channel) {
        return offer(domain, channel, null);
    }

    @Override
    public SaslOffer offer(String domain, SaslConnectionProperties channel, @Nullable String announced) {
        SaslOffer offer = others.offer(domain, channel, announced);
        if (offer.mechanisms().contains(ANONYMOUS) || TokenSettings.of(tables, domain) == null) {
            return offer;
        }
        List<String> all = new ArrayList<>(offer.mechanisms());
        all.add(ANONYMOUS);
        return new SaslOffer(domain, channel, offer.certified(), all);
    }

    @Override
    public @Nullable SaslExchange start(String mechanism, SaslOffer offer) {
        SaslExchange exchange = others.start(mechanism, offer);
        TokenSettings terms = mechanism.equals(ANONYMOUS) ? TokenSettings.of(tables, offer.domain()) : null;
        String token = offer.channel().token();
        return exchange == null || terms == null || (token.isEmpty() && terms.guests())
                ? exchange
                : response -> token.isEmpty()
                        ? refused("a token is required")
                        : check.rejectionReason(terms, token)
                                .thenCompose(wrong -> wrong == null ? admitted(exchange, response) : refused(wrong));
    }

    private static CompletionStage<SaslStep> refused(String reason) {
        return CompletableFuture.completedFuture(new SaslStep.Failure(LoginRefusal.TOKEN, reason));
    }

    private static CompletionStage<SaslStep> admitted(SaslExchange exchange, byte[] response) {
        return exchange.respond(response)
                .thenApply(step -> step instanceof SaslStep.Success success
                        ? new SaslStep.Success(success.data(), success.username(), success.until(), true)
                        : step);
    }

    @Override
    public List<String> fastMechanisms(SaslOffer offer) {
        return others.fastMechanisms(offer);
    }

    @Override
    public @Nullable FastLogin fast(SaslOffer offer, FastLogin.Parameters parameters) {
        return others.fast(offer, parameters);
    }

    @Override
    public boolean isCurrent(String domain, SaslStep.Success success) {
        return others.isCurrent(domain, success);
    }

    @Override
    public List<String> upgradeTasks(SaslOffer offer) {
        return others.upgradeTasks(offer);
    }

    @Override
    public List<ScramUpgrade> upgrades(SaslOffer offer, SaslStep.Success success, Collection<String> requested) {
        return others.upgrades(offer, success, requested);
    }
}

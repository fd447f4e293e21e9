package org.trestle.feature.oidc;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.base.time.Timers;
import org.trestle.feature.oidc.SignInFailure.Reason;

/** Caches this node's view of the provider, and raises an alarm while the provider cannot be used. Thread-safe. */
final class ProviderMonitor implements AlarmTracker.Source {
    static final String OIDC_UNAVAILABLE = "oidcUnavailable";

    /** The maximum age of the cached discovery document and keys. */
    static final Duration MAX_AGE = Duration.ofMinutes(1);

    private static final Logger LOG = LoggerFactory.getLogger(ProviderMonitor.class);

    private record Cached(OidcProvider provider, long loadedNanos) {}

    /** A failure says nothing about other settings, so its alarm ends when they are corrected. */
    private record Outage(OidcSettings settings, String description) {}

    /** Loading a trust store is slow, so a client is kept for as long as its CA certificates are configured. */
    private record Client(String authorities, ProviderHttpClient http) {}

    private final OidcSettingsStore settings;
    private final Timers timers;
    private volatile @Nullable Cached cached;
    private volatile @Nullable Client client;
    private volatile @Nullable Outage outage;

    ProviderMonitor(OidcSettingsStore settings, Timers timers) {
        this.settings = settings;
        this.timers = timers;
    }

    /** Returns the configured provider. Blocks if the cache is stale. */
    OidcProvider current() throws SignInFailure {
        Cached known = cached;
        return known != null
                        && timers.nanos() - known.loadedNanos() < MAX_AGE.toNanos()
                        && known.provider().settings().equals(settings.get())
                ? known.provider()
                : reload();
    }

    /** Reads the configured provider again, and updates the alarm. Blocks. */
    OidcProvider reload() throws SignInFailure {
        OidcSettings configured = settings.get();
        if (configured == null) {
            throw new SignInFailure(Reason.OFF, "no OpenID provider is configured; \"xmpp oidc set\" adds one");
        }
        try {
            OidcProvider provider = discover(configured);
            cached = new Cached(provider, timers.nanos());
            if (outage != null) {
                LOG.info("the OpenID provider is available again");
            }
            outage = null;
            return provider;
        } catch (SignInFailure failure) {
            cached = null;
            if (outage == null) {
                LOG.warn("the OpenID provider cannot be used: {}", failure.description());
            }
            outage = new Outage(configured, failure.description());
            throw failure;
        }
    }

    /** Reads a provider whose settings need not be stored. Blocks. */
    OidcProvider discover(OidcSettings candidate) throws SignInFailure {
        String authorities = candidate.get(OidcOption.CA_FILE);
        Client known = client;
        if (known == null || !known.authorities().equals(authorities)) {
            known = new Client(authorities, new ProviderHttpClient(authorities));
            client = known;
        }
        return new OidcProvider(candidate, known.http());
    }

    @Override
    public List<Alarm> now() {
        Outage problem = outage;
        OidcSettings configured = settings.get();
        return problem == null || configured == null || !configured.equals(problem.settings())
                ? List.of()
                : List.of(
                        new Alarm(
                                OIDC_UNAVAILABLE,
                                configured.issuer(),
                                "connectFailure",
                                "the OpenID provider cannot be used: " + problem.description(),
                                "single sign-on fails, while device passwords and local accounts keep working; \"xmpp oidc status\" checks the provider"));
    }
}

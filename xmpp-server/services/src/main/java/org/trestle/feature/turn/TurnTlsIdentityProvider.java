package org.trestle.feature.turn;

import io.netty.util.NetUtil;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.net.ServerIdentity;
import org.trestle.net.SniKeyManager;
import org.trestle.net.SubjectAltNames;
import org.trestle.runtime.pki.CertificateExpiryTracker;
import org.trestle.runtime.pki.CertificateProblem;
import org.trestle.runtime.pki.CertificateValidator;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.pki.TlsIdentityProvider;
import org.trestle.runtime.settings.LocalNodeSettings;
import org.trestle.runtime.settings.LocalTurnSettings;
import org.trestle.runtime.shell.ConsoleException;

/**
 * The key and certificate of this node's TURN relay. It uses those installed with {@code turn certs}, or else those in
 * the configuration, or else the node's own.
 */
public final class TurnTlsIdentityProvider {
    private static final Logger log = LoggerFactory.getLogger(TurnTlsIdentityProvider.class);

    /**
     * Matches a single host name, but not a wildcard. IP addresses, which some CAs put in place of names, are excluded
     * separately.
     */
    private static final Pattern HOST = Pattern.compile("[A-Za-z0-9_]([A-Za-z0-9_.-]{0,251}[A-Za-z0-9])?");

    private final TlsIdentityProvider source;
    private final Supplier<ServerIdentity> fallback;
    private final Supplier<Instant> clock;
    private final SniKeyManager keys;

    TurnTlsIdentityProvider(TurnService.Dependencies dependencies, LocalTurnSettings state) {
        this.fallback = dependencies.fallback();
        this.clock = dependencies.timers()::now;
        this.source = new TlsIdentityProvider(new TlsIdentityProvider.Dependencies(
                "the relay's",
                "turn",
                dependencies.files(),
                dependencies.config().tls(),
                fallback::get,
                CertificateValidator.of(dependencies.node()),
                clock));
        this.keys = new SniKeyManager(initial(state));
    }

    /** The node must start without the relay's files. Its own certificate stands in for them, with an alarm. */
    private ServerIdentity initial(LocalTurnSettings state) {
        try {
            return source.read(state.certificate());
        } catch (PkiException unusable) {
            return source.renew(state.certificate(), fallback.get(), null);
        }
    }

    /**
     * Activates the certificate that {@code state} names from the next handshake on. Fails if the key and certificate
     * do not match.
     */
    void load(LocalTurnSettings state) throws ConsoleException {
        try {
            activate(source.read(state.certificate()));
        } catch (PkiException unusable) {
            throw new ConsoleException(unusable.getMessage() + "; nothing was changed", unusable);
        }
    }

    /**
     * Checks the files from which the operator installed the relay's certificate, and installs them again if they have
     * changed. Returns the newly installed certificate, or null if the files are unchanged or unusable.
     */
    LocalNodeSettings.@Nullable Certificate installRenewed(LocalTurnSettings state) {
        return source.installRenewed(state.certificate(), now(), null);
    }

    /** Reloads the files, which may have been renewed. An unusable certificate never replaces a usable one. */
    void renew(LocalTurnSettings state) {
        activate(source.renew(state.certificate(), now(), null));
    }

    private void activate(ServerIdentity fresh) {
        if (!fresh.equals(now())) {
            log.info(
                    "the relay now uses the certificate {} (valid until {})",
                    fresh.certificateFile(),
                    fresh.certificate().getNotAfter().toInstant());
        }
        keys.replace(fresh, Map.of());
    }

    /**
     * Returns the problems with the relay's certificate. Expiry is not reported here if the relay uses the node's
     * certificate. Thread-safe.
     */
    public List<CertificateProblem> problems() {
        CertificateProblem ending =
                now().equals(fallback.get()) ? null : CertificateExpiryTracker.ofRelay(now(), clock.get());
        return Stream.of(ending, source.problem()).filter(Objects::nonNull).toList();
    }

    /** Returns a key manager that selects the current certificate for each handshake. */
    public KeyManager keys() {
        return keys;
    }

    /** Returns the first name in the certificate that identifies a single host, or an empty string. */
    String name() {
        return names().stream()
                .filter(name ->
                        HOST.matcher(name).matches() && NetUtil.createByteArrayFromIpAddressString(name) == null)
                .findFirst()
                .orElse("");
    }

    /** Returns all names in the certificate. */
    List<String> names() {
        return SubjectAltNames.of(now().certificate());
    }

    /** Returns the identity that is currently in use. */
    public ServerIdentity now() {
        return keys.own();
    }
}

package org.trestle.node;

import java.io.PrintStream;
import java.net.InetAddress;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.net.ServerIdentity;
import org.trestle.net.SniKeyManager;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.logs.Logs;
import org.trestle.runtime.network.AdvertisedAddress;
import org.trestle.runtime.network.HostNetwork;
import org.trestle.runtime.network.HostNetworkMonitor;
import org.trestle.runtime.pki.CertificateSubject;
import org.trestle.runtime.pki.CertificateValidator;
import org.trestle.runtime.pki.Certificates;
import org.trestle.runtime.pki.FileChangeDetector;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.pki.TlsIdentityProvider;
import org.trestle.runtime.process.NativeLibraryDirectory;
import org.trestle.runtime.process.Programs;
import org.trestle.runtime.process.ReloadHandler;
import org.trestle.runtime.process.SecretFileCheck;
import org.trestle.runtime.process.SighupHandler;
import org.trestle.runtime.process.SystemdNotifier;
import org.trestle.runtime.relay.EmbeddedTurnRelay;
import org.trestle.runtime.relay.RelayAddressPlan;
import org.trestle.runtime.relay.RelayAddressPlanner;
import org.trestle.runtime.relay.RelayAddressTracker;
import org.trestle.runtime.relay.RelayHeapLimit;
import org.trestle.runtime.relay.TurnConfig;
import org.trestle.runtime.settings.LocalTurnSettings;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.turn.credentials.CredentialSnapshot;
import org.trestle.turn.credentials.RevokedLogins;
import org.trestle.turn.journal.RelayEventLogger;
import org.trestle.turn.relay.AlternateServers;

/**
 * The entry point of {@code trestle turn --config FILE}, which runs a standalone TURN relay with the users and keys in
 * its configuration file.
 */
public final class TurnMain {
    static {
        // Set a neutral locale before any library loads, because libraries format numbers in file names with the
        // default locale.
        Locale.setDefault(Locale.ROOT);
    }

    private static final Logger log = LoggerFactory.getLogger(TurnMain.class);
    private static final long TIMEOUT_SECONDS = 10;

    /** The options that a reload applies. */
    private static final Set<String> CREDENTIALS = Set.of("trestle.turn.users", "trestle.turn.keys");

    private static final String USAGE = """
            trestle turn --config FILE
              --config FILE  the relay's configuration, including users and keys: trestle.turn { … }; SIGHUP reloads these
            """;

    private TurnMain() {}

    public static void main(String[] arguments) {
        Programs.runAndExit(arguments, TurnMain::run);
    }

    static int run(List<String> arguments, PrintStream out, PrintStream err) {
        if (arguments.contains("--help") || arguments.contains("-h")) {
            out.print(USAGE);
            return 0;
        }
        try {
            Path file = file(arguments);
            if (file == null) {
                err.print(USAGE);
                return 1;
            }
            NodeOptions config = NodeOptions.load(file, null);
            Logs.set(config.node().log());
            RelayHeapLimit.apply(config.turn());
            NativeLibraryDirectory.choose(config.node().data());
            serve(config, file);
            return 0;
        } catch (ConfigurationException | ConsoleException | PkiException failure) {
            err.println("trestle: cannot start the relay: " + failure.getMessage());
            return failure instanceof ConfigurationException ? SystemdNotifier.configurationExitCode() : 1;
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            return 1;
        }
    }

    private static @Nullable Path file(List<String> arguments) throws ConfigurationException {
        if (arguments.size() == 1 && arguments.get(0).startsWith("--config=")) {
            return Programs.path(arguments.get(0).substring("--config=".length()));
        }
        return arguments.size() == 2 && arguments.get(0).equals("--config") ? Programs.path(arguments.get(1)) : null;
    }

    private static void warnIfWorldReadable(Path file, TurnConfig turn) {
        boolean secrets = !turn.users().isEmpty() || !turn.keys().isEmpty();
        String warning = secrets ? SecretFileCheck.warning(file) : null;
        if (warning != null) {
            log.warn("{}", warning);
        }
    }

    private static void serve(NodeOptions config, Path file)
            throws ConsoleException, PkiException, InterruptedException {
        HostNetworkMonitor network = HostNetworkMonitor.start();
        RelayAddressTracker addresses = new RelayAddressTracker(InetAddress::getAllByName, System::nanoTime);
        RelayAddressPlan plan = addresses.plan(request(config, network.current()), network.current(), null);
        TlsIdentityProvider source = source(config, plan);
        SniKeyManager keys = new SniKeyManager(source.read(null));
        List<String> objections = config.turn().tls().key() == null
                ? List.of()
                : CertificateValidator.of(config.node()).objections(keys.own(), null, Instant.now());
        if (!objections.isEmpty()) {
            log.warn(
                    "clients will reject the certificate {}: {}",
                    keys.own().certificateFile(),
                    String.join("; ", objections));
        }
        AtomicReference<CredentialSnapshot> credentials = new AtomicReference<>(credentials(config, file));
        ReloadHandler options = new ReloadHandler(
                ReloadHandler.Program.RELAY,
                file,
                config.source(),
                name -> !CREDENTIALS.contains(name),
                changed -> replace(credentials, credentials(NodeOptions.read(changed, file, null), file)));
        SighupHandler.install(() -> {
            renew(source, keys);
            options.reload();
        });
        EmbeddedTurnRelay relay = start(config, plan, keys, credentials::get);
        network.onPoll(now -> addresses.follow(relay, request(config, now), now, UnaryOperator.identity()));
        CountDownLatch stopped = new CountDownLatch(1);
        Programs.onStop(() -> {
            network.close();
            relay.stop("the relay stops").whenComplete((done, failed) -> stopped.countDown());
            awaitQuietly(stopped);
            log.info("stopped");
        });
        log.info(
                "READY TURN relay on {} port {}{}",
                relay.plan().listenSpecs(),
                relay.plan().port(),
                relay.plan().tlsPort() == 0 ? "" : ", TLS " + relay.plan().tlsPort());
        SystemdNotifier.ready();
        FileChangeDetector watch =
                new FileChangeDetector(() -> config.turn().tls().files());
        while (!stopped.await(FileChangeDetector.POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)) {
            if (watch.changed()) {
                renew(source, keys);
            }
        }
    }

    /** Reloads the certificate files. If their new content is unusable, the old certificate stays in use. */
    private static void renew(TlsIdentityProvider source, SniKeyManager keys) {
        ServerIdentity before = keys.own();
        ServerIdentity now = source.renew(null, before, null);
        if (!now.equals(before)) {
            keys.replace(now, Map.of());
            log.info(
                    "reloaded the certificate {}; it is valid until {}",
                    now.certificateFile(),
                    now.certificate().getNotAfter().toInstant());
        }
    }

    private static void awaitQuietly(CountDownLatch latch) {
        try {
            if (!latch.await(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                log.warn("the relay did not stop in time");
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
    }

    private static RelayAddressPlanner.Request request(NodeOptions config, HostNetwork network) {
        AdvertisedAddress address = config.node().node().address();
        address.update(network, false, System.nanoTime());
        return new RelayAddressPlanner.Request(
                config.turn(),
                LocalTurnSettings.AS_CONFIGURED,
                config.node().listen().address(),
                address.host());
    }

    /** Returns the configured users and keys, and warns if they are exposed, guessable or missing. */
    private static CredentialSnapshot credentials(NodeOptions config, Path file) {
        TurnConfig turn = config.turn();
        warnIfWorldReadable(file, turn);
        config.source().secretWarnings().forEach(each -> log.warn("{}", each));
        if (turn.users().isEmpty() && turn.keys().isEmpty()) {
            log.warn("no client can use this relay: trestle.turn.users and trestle.turn.keys are empty");
        }
        return new CredentialSnapshot(CredentialSnapshot.of(turn.users()).users(), turn.keys(), Map.of());
    }

    private static void replace(AtomicReference<CredentialSnapshot> credentials, CredentialSnapshot next) {
        if (!next.equals(credentials.getAndSet(next))) {
            log.info(
                    "applied the changed credentials (users: {}, keys: {}); an allocation whose credentials were removed ends at its next request",
                    next.users().size(),
                    next.keys().size());
        }
    }

    private static EmbeddedTurnRelay start(
            NodeOptions config, RelayAddressPlan plan, SniKeyManager keys, Supplier<CredentialSnapshot> credentials)
            throws ConsoleException {
        return Await.local(
                EmbeddedTurnRelay.startStandalone(
                        plan,
                        new EmbeddedTurnRelay.Dependencies(
                                config.turn().realmOrDefault(),
                                credentials,
                                RevokedLogins.NONE,
                                AlternateServers.NONE,
                                new RelayEventLogger(System::currentTimeMillis),
                                keys,
                                Set.of(),
                                List::of)),
                Duration.ofSeconds(TIMEOUT_SECONDS),
                "its ports did not open within " + TIMEOUT_SECONDS + " s");
    }

    /**
     * Returns the source of the configured certificate, or else of a new self-signed certificate for the relay's
     * addresses.
     */
    private static TlsIdentityProvider source(NodeOptions config, RelayAddressPlan plan) throws PkiException {
        NodeConfig.Tls tls = config.turn().tls();
        ServerIdentity created = tls.key() == null ? selfSigned(plan) : null;
        return new TlsIdentityProvider(new TlsIdentityProvider.Dependencies(
                "the relay's",
                "turn",
                null,
                tls,
                () -> Objects.requireNonNull(created),
                CertificateValidator.of(config.node()),
                Instant::now));
    }

    private static ServerIdentity selfSigned(RelayAddressPlan plan) {
        Set<String> names = new LinkedHashSet<>();
        for (InetAddress address : plan.listen()) {
            names.add(address.getHostAddress());
        }
        Certificates.KeyAndCertificate created =
                Certificates.selfSigned(CertificateSubject.of(List.copyOf(names)), Instant.now(), new SecureRandom());
        return new ServerIdentity(created.key(), List.of(created.certificate()), "self.key", "self.crt", null);
    }
}

package org.trestle.runtime.relay;

import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.trestle.net.SniKeyManager;
import org.trestle.runtime.config.ConfigFile;
import org.trestle.runtime.network.HostNetwork;
import org.trestle.runtime.pki.SelfSignedIdentityStore;
import org.trestle.runtime.settings.LocalTurnSettings;
import org.trestle.turn.credentials.CredentialSnapshot;
import org.trestle.turn.credentials.RevokedLogins;
import org.trestle.turn.journal.RelayEventLogger;
import org.trestle.turn.relay.AlternateServers;

/** A relay on a free port of this machine with one user, {@code bench} with the password {@code secret}. */
public final class LoopbackRelay implements AutoCloseable {
    private final EmbeddedTurnRelay relay;

    public LoopbackRelay(Path directory) throws Exception {
        TurnConfig config = TurnOptions.read(
                ConfigFile.read(Files.writeString(directory.resolve("turn.conf"), """
                            trestle.turn {
                              listen = ["127.0.0.1"]
                              port = %d
                              tls-port = null
                              users = ["bench:secret"]
                              relay-ports = "31000-31999"
                            }
                            """.formatted(freePort()))));
        SniKeyManager keys = new SniKeyManager(new SelfSignedIdentityStore(directory, new SecureRandom())
                .identity(List.of("127.0.0.1"), Instant.now()));
        CredentialSnapshot snapshot = CredentialSnapshot.of(config.users());
        InetAddress loopback = InetAddress.getByName("127.0.0.1");
        relay = EmbeddedTurnRelay.start(
                        RelayAddressPlanner.plan(
                                new RelayAddressPlanner.Request(
                                        config, LocalTurnSettings.AS_CONFIGURED, "127.0.0.1", "127.0.0.1"),
                                HostNetwork.EMPTY,
                                publicName -> List.of()),
                        new EmbeddedTurnRelay.Dependencies(
                                "trestle",
                                () -> snapshot,
                                RevokedLogins.NONE,
                                AlternateServers.NONE,
                                new RelayEventLogger(System::currentTimeMillis),
                                keys,
                                Set.of(5222),
                                List::of))
                .toCompletableFuture()
                .get(60, TimeUnit.SECONDS);
    }

    public int port() {
        return relay.plan().port();
    }

    /** Returns a port that is free for both UDP and TCP. */
    public static int freePort() throws Exception {
        InetAddress loopback = InetAddress.getByName("127.0.0.1");
        while (true) {
            try (DatagramSocket datagrams = new DatagramSocket(0, loopback);
                    ServerSocket stream = new ServerSocket()) {
                stream.bind(new InetSocketAddress(loopback, datagrams.getLocalPort()));
                return datagrams.getLocalPort();
            } catch (java.net.BindException taken) {
                continue;
            }
        }
    }

    @Override
    public void close() throws Exception {
        relay.stop("the test is over").toCompletableFuture().get(60, TimeUnit.SECONDS);
    }
}

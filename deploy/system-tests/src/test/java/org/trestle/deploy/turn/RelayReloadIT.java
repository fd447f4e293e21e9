package org.trestle.deploy.turn;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.TurnProcess;
import org.trestle.turn.probe.ProbeLogin;
import org.trestle.turn.probe.ProbeTarget;
import org.trestle.turn.probe.RelayProbe;
import org.trestle.turn.probe.RelayProbeResult;

/** The standalone relay applies new credentials at a reload, and names the other changes. */
@Tag("system")
@Timeout(300)
final class RelayReloadIT {
    private static final String NEW_KEY = "another-key-for-tests";
    private static final String NEW_PASSWORD = "replaced";

    @TempDir
    Path directory;

    @Test
    void aReloadEndsLeakedCredentials() throws Exception {
        try (TurnProcess relay = TurnProcess.start(directory, "trestle.data = data")) {
            Path file = directory.resolve("turn.conf");
            String edited = Files.readString(file)
                    .replace(TurnProcess.KEY, NEW_KEY)
                    .replace(":" + TurnProcess.PASSWORD, ":" + NEW_PASSWORD);

            Files.writeString(file, edited + "trestle.turn.quotas.channels = none\n");
            relay.hangUp();
            relay.awaitLogged("the reload has failed");
            assertEquals(List.of(true, true), accepts(relay, TurnProcess.KEY, TurnProcess.PASSWORD));

            Files.writeString(file, edited + "trestle.turn.quotas.channels = 20\n");
            relay.hangUp();
            String pending = "cannot apply these changed options: trestle.turn.quotas.channels";
            relay.awaitLogged(pending + ";");
            assertEquals(List.of(false, false), accepts(relay, TurnProcess.KEY, TurnProcess.PASSWORD));
            assertEquals(List.of(true, true), accepts(relay, NEW_KEY, NEW_PASSWORD));
            assertFalse(relay.output().contains(NEW_KEY), relay.output());

            String trestle = NodeProcess.DISTRIBUTION.resolve("bin/trestle").toString();
            String report =
                    Shell.tryRun(trestle, "doctor", "--config", file.toString()).text();
            assertTrue(report.contains(pending), report);
        }
    }

    private static List<Boolean> accepts(TurnProcess relay, String key, String password) throws Exception {
        Mac mac = Mac.getInstance("HmacSHA1");
        mac.init(new SecretKeySpec(key.getBytes(UTF_8), "HmacSHA1"));
        String name = Instant.now().plusSeconds(3600).getEpochSecond() + ":alice";
        return List.of(
                relays(
                        relay,
                        new ProbeLogin(name, Base64.getEncoder().encodeToString(mac.doFinal(name.getBytes(UTF_8))))),
                relays(relay, new ProbeLogin(TurnProcess.USER, password)));
    }

    private static boolean relays(TurnProcess relay, ProbeLogin login) {
        ProbeTarget target =
                new ProbeTarget("relay", new InetSocketAddress("127.0.0.1", relay.port()), ProbeTarget.Protocol.UDP);
        return new RelayProbe(login, new SecureRandom(), 20).run(target, target).outcome()
                == RelayProbeResult.Outcome.RELAYED;
    }
}

package org.trestle.runtime.process;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class InstallationEnvironmentTest {
    private static final Path CONFIG = Path.of("/etc/trestle/trestle.conf");
    private static final String SERVICE = "0::/trestle.slice/trestle.service\n";

    private static String startCommand(String home, Map<String, String> environment, String cgroup) {
        return new InstallationEnvironment(home, environment, 77, cgroup, false).startCommand(CONFIG, null);
    }

    @Test
    void aServiceIsStartedBySystemd() {
        assertEquals(
                "systemctl start trestle", startCommand("/usr/lib/trestle", Map.of("SYSTEMD_EXEC_PID", "77"), SERVICE));
    }

    @Test
    void aNodeThatAnotherServiceHasStartedIsNotThatService() {
        assertEquals(
                "'/opt/my trestle/bin/trestle' run --config /etc/trestle/trestle.conf",
                startCommand("/opt/my trestle", Map.of("SYSTEMD_EXEC_PID", "12"), "0::/system.slice/cron.service\n"));
    }

    @Test
    void thePackageHasItsProgramOnThePath() {
        assertEquals("trestle run --config /etc/trestle/trestle.conf", startCommand("/usr/lib/trestle", Map.of(), ""));
    }

    @Test
    void aContainerIsStartedByItsEngine() {
        assertEquals("docker start <container>", startCommand("/opt/trestle", Map.of("TRESTLE_CONTAINER", "1"), ""));
        assertEquals(
                "kubectl describe pod trestle-2",
                startCommand(
                        "/opt/trestle",
                        Map.of("TRESTLE_CONTAINER", "1", "KUBERNETES_SERVICE_HOST", "x", "HOSTNAME", "trestle-2"),
                        ""));
    }
}

package org.trestle.deploy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.testing.Repository;

/**
 * Runs the chart's pod script for two simulated minutes with stand-ins for the programs that it calls. This forces the
 * orders of events that {@code KubernetesIT} meets only by chance, because Kubernetes updates a pod's files with a delay.
 */
@Tag("system")
@Tag("selection")
final class PodScriptTest {
    @TempDir
    Path folder;

    /** The cluster grows and shrinks again so quickly that the list of pods never changes in this pod. */
    @Test
    void removesASurplusMemberThatTheListOfPodsNeverNamed() throws Exception {
        assertEquals(List.of("cluster remove calls-3"), removals(3, false));
    }

    @Test
    void keepsANewMemberThatIsDownWhileTheListOfPodsIsOutdated() throws Exception {
        assertEquals(List.of(), removals(4, false));
    }

    @Test
    void letsASurplusMemberThatIsUpLeaveByItself() throws Exception {
        assertEquals(List.of(), removals(3, true));
    }

    /** The DNS would cache the negative answer, and give it to a pod that is scaled away soon afterwards. */
    @Test
    void doesNotLookUpAnOutdatedSizeWhileTheNewMembersAreUp() throws Exception {
        assertEquals(List.of(), removals(4, true));
        assertFalse(Files.exists(folder.resolve("lookups")));
    }

    /**
     * Runs the first of three listed pods. A fourth member appears after 30 s.
     *
     * @param size the number of nodes according to the DNS
     */
    private List<String> removals(int size, boolean fourthIsUp) throws Exception {
        Files.writeString(folder.resolve("pods"), "calls-0\ncalls-1\ncalls-2\n");
        Files.writeString(folder.resolve("tls.crt"), "certificate");
        Files.writeString(folder.resolve("seconds"), "0\n");
        Files.writeString(folder.resolve("removals"), "");
        program("trestle", "exit 0");
        program("getent", "echo \"$2\" >>lookups; [ \"$2\" = calls-size-" + size + ".default.svc ]");
        program("sleep", "read -r now <seconds; echo $((now + $1)) >seconds; [ \"$now\" -lt 120 ]");
        program("xmpp", """
                read -r now <seconds
                case $2 in
                  remove) echo "$*" >>removals ;;
                  status)
                    echo '{"name":"calls-2","up":false}'
                    if [ "$now" -ge 30 ] && [ ! -s removals ]; then echo '{"name":"calls-3","up":%s}'; fi ;;
                esac
                """.formatted(fourthIsUp));
        String script = Files.readString(Repository.ROOT.resolve("deploy/src/helm/pod"))
                .replaceAll("/(etc|var/lib)/trestle", folder.toString());
        ProcessBuilder pod = new ProcessBuilder("sh", "-c", script, "pod", "node").redirectErrorStream(true);
        pod.environment().put("PATH", folder + ":" + System.getenv("PATH"));
        pod.environment().put("POD", "calls-0");
        pod.environment().put("NAMESPACE", "default");

        try (ServerSocketChannel console = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            console.bind(UnixDomainSocketAddress.of(folder.resolve("admin.sock")));
            // The pipe through cat stays open until the script's background loop has ended too.
            List<Process> pipeline = ProcessBuilder.startPipeline(List.of(pod, new ProcessBuilder("cat")));
            assertEquals("", new String(pipeline.get(1).getInputStream().readAllBytes(), UTF_8));
        }
        assertEquals("123", Files.readString(folder.resolve("seconds")).strip(), "the loop has run to its end");
        return Files.readAllLines(folder.resolve("removals"));
    }

    private void program(String name, String script) throws IOException {
        Path file = Files.writeString(folder.resolve(name), "#!/bin/sh\n" + script + "\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
    }
}

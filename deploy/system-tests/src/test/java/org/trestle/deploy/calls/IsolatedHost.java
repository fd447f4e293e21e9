package org.trestle.deploy.calls;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;

/**
 * A network namespace with loopback and one interface that leads nowhere. Janus ignores loopback interfaces, and would
 * otherwise use the real interfaces of the machine that runs the tests.
 */
final class IsolatedHost implements AutoCloseable {
    private static final String SETUP = """
            set -e
            ip link set lo up
            ip link add lan type veth peer name unplugged
            ip address add 10.77.0.1/24 dev lan
            ip link set unplugged up
            ip link set lan up
            ip route add default dev lan
            echo ready
            exec cat
            """;

    private final Process holder;

    /** Throws with the reason if the host does not permit network namespaces. */
    IsolatedHost() throws IOException {
        Programs.need("ip", "unshare", "nsenter");
        holder = new ProcessBuilder("unshare", "--net", "sh", "-c", SETUP)
                .redirectErrorStream(true)
                .start();
        String line = holder.inputReader(StandardCharsets.UTF_8).readLine();
        if (!"ready".equals(line)) {
            close();
            throw new IOException("cannot create a network namespace: " + line);
        }
    }

    /** Returns the command prefix that runs a program on this host. */
    List<String> wrapper() {
        return List.of("nsenter", "--target", String.valueOf(holder.pid()), "--net");
    }

    /** Returns the process that identifies the namespace. */
    long pid() {
        return holder.pid();
    }

    /** Runs a shell script on this host. The script must succeed. */
    void run(String script) throws IOException, InterruptedException {
        Shell.run("nsenter", "--target", String.valueOf(pid()), "--net", "sh", "-ec", script);
    }

    @Override
    public void close() {
        holder.destroyForcibly();
    }
}

package org.trestle.deploy.proxy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.NodeProcess;

/** Runs keepalived on one of the machines 1 to 3, with the example of the distribution, in which only the addresses are replaced. */
public final class ExampleKeepalived implements AutoCloseable {
    private static final Path EXAMPLE = NodeProcess.DISTRIBUTION.resolve("conf/examples/keepalived.conf");

    private final Namespaces network;
    private final int machine;
    private final Path log;
    private final Process process;

    public ExampleKeepalived(Namespaces network, int machine, Path directory) throws IOException {
        this.network = network;
        this.machine = machine;
        String name = "xmpp" + machine;
        String example = Files.readString(EXAMPLE);
        for (int each = 1; each <= 3; each++) {
            example = example.replace("10.0.0.3" + each, address(network, each));
            if (network.hasIpv6()) {
                example = example.replace(
                        "$IPV6_" + each + "=", "$IPV6_" + each + "=" + network.ipv6(10 + each) + "/128");
            }
        }
        Path config = Files.writeString(directory.resolve(name + "-keepalived.conf"), example);
        log = directory.resolve(name + "-keepalived.log");
        List<String> command = new ArrayList<>(network.wrapper(machine));
        command.addAll(List.of("unshare", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-ec"));
        command.add(
                "mount -t tmpfs none /run; keepalived --dont-fork --log-console --no-syslog --vrrp -f \"$0\" -i \"$1\"; exit");
        command.addAll(List.of(config.toString(), name));
        process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
    }

    /** Returns the floating address that belongs to a machine. */
    public static String address(Namespaces network, int machine) {
        return network.address(10 + machine);
    }

    /** Waits until the machine has its normal priorities, which needs its node to have accepted clients for some seconds. */
    public void awaitEligible() {
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "the node is found to accept clients: " + log(),
                () -> lastLine("VRRP_Script(accepts_clients)").contains("succeeded"));
    }

    /** Waits until the machine has the lowest priority, because its node accepts no clients. */
    void awaitIneligible() {
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "the node is found to refuse clients: " + log(),
                () -> lastLine("VRRP_Script(accepts_clients)").contains("failed"));
    }

    /** Stops keepalived as its service does, so that it hands its addresses over. */
    void stop() throws InterruptedException {
        process.descendants()
                .filter(each -> each.info().command().orElse("").endsWith("/keepalived"))
                .findFirst()
                .orElseThrow()
                .destroy();
        process.waitFor();
    }

    public void awaitOwnAddress() {
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "the machine has its own address: " + log(),
                () -> lastLine("(trestle_" + machine + ") Entering").contains("MASTER"));
    }

    private String lastLine(String part) {
        return log().lines()
                .filter(line -> line.contains(part))
                .reduce((earlier, later) -> later)
                .orElse("");
    }

    private String log() {
        try {
            return Files.readString(log);
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    /** Ends keepalived as a power loss does: it sends no last advertisement, and the machine forgets its floating addresses. */
    @Override
    public void close() throws IOException, InterruptedException {
        if (process.isAlive()) {
            // The only child is the first process of the namespace, and unshare exits when that is empty.
            process.children().findFirst().orElse(process.toHandle()).destroyForcibly();
            process.onExit().join();
            network.run(machine, "ip address flush dev eth0 label eth0:vip; ip -6 address flush dev eth0 deprecated");
        }
    }
}

package org.trestle.deploy.manual;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.trestle.deploy.install.SystemdMachines;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.TestResources;

/**
 * The guide's machines, with the prerequisites that its chapter on the installation lists. Each has the package and the CA's
 * certificate in {@code /root}, uses the company's DNS server, and accepts root's SSH key. The nodes share a volume for backups.
 */
final class GuideMachines {
    static final String DOMAIN = "example.com";
    static final List<String> NODES = GuideBlock.Place.EACH_NODE.hosts();

    /** The last part of each host's address. */
    static final Map<String, Integer> HOSTS =
            Map.of("xmpp1", 11, "xmpp2", 12, "xmpp3", 13, "monitor", 20, "media1", 21, "spare", 30);

    private static final Pattern GUIDE_ADDRESS = Pattern.compile("\\b10\\.0\\.0\\.(\\d+)");

    private final Namespaces network;
    private final SystemdMachines machines;
    private final CompanyServices company;
    private final Path volume;
    private final Path sshKey;
    private Path debian;
    private String debianName;

    GuideMachines(Namespaces network, CompanyServices company, Path debian, Path scratch, TestResources closing)
            throws IOException, InterruptedException {
        this.network = network;
        this.company = company;
        this.debian = debian;
        debianName = debian.getFileName().toString();
        volume = Files.createDirectory(scratch.resolve("volume"));
        sshKey = scratch.resolve("id_ed25519");
        Shell.run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", sshKey.toString());
        String layer = Shell.run("system-tests/src/test/sh/guide-layer")
                .lines()
                .reduce((earlier, later) -> later)
                .orElseThrow();
        machines = closing.add(new SystemdMachines(network, scratch, List.of(Path.of(layer))));
        for (int number : HOSTS.values()) {
            network.add(number);
            network.addDefaultRoute(number);
        }
    }

    /** Boots new machines. */
    void boot(List<String> hosts) throws IOException, InterruptedException {
        for (String host : hosts) {
            Path root = machines.createDisk(number(host), host);
            Files.writeString(
                    root.resolve("etc/hosts"),
                    "127.0.0.1 localhost\n127.0.1.1 " + host + "." + DOMAIN + " " + host + "\n");
            Files.writeString(
                    root.resolve("etc/resolv.conf"), "nameserver " + company.resolver() + "\nsearch " + DOMAIN + "\n");
            Files.copy(debian, root.resolve("root").resolve(debianName));
            Files.copy(company.caCertificate(), root.resolve("root/ca.crt"));
            Files.copy(sshKey, root.resolve("root/key"));
            if (NODES.contains(host)) {
                Path mountPoint = Files.createDirectories(root.resolve("var/backups/trestle"));
                Shell.run("mount", "--bind", volume.toString(), mountPoint.toString());
            }
            machines.boot(number(host), root);
            // All machines have the host key of their image.
            run(host, """
                    install -D -m 600 key .ssh/id_ed25519
                    rm key
                    ssh-keygen -y -f .ssh/id_ed25519 >.ssh/authorized_keys
                    echo "* $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >.ssh/known_hosts
                    systemctl start systemd-user-sessions ssh""");
            if (NODES.contains(host)) {
                saveProcessorTime(host);
            }
        }
    }

    /** Each upgrade would wait minutes for the preparation, which {@code PackageIT} and the spare machine cover. */
    private void saveProcessorTime(String node) {
        run(node, """
                systemctl mask trestle-prepare
                mkdir /etc/systemd/system/trestle.service.d
                cat >/etc/systemd/system/trestle.service.d/java.conf <<END
                [Service]
                Environment="TRESTLE_JAVA_OPTS=%s"
                END""".formatted(NodeProcess.CHEAP_JAVA));
    }

    /** Cuts the power of machines, and discards their disks. */
    void lose(List<String> hosts) throws InterruptedException {
        machines.discard(hosts.stream().mapToInt(GuideMachines::number).toArray());
    }

    /** Cuts the power of a machine. Its network goes first, because the kernel outlives it and would close its connections. */
    void powerOff(String host) throws IOException, InterruptedException {
        network.run(number(host), "echo 1 >/proc/sys/net/ipv4/tcp_orphan_retries");
        network.setLinkUp(number(host), false);
        machines.powerOff(number(host));
        network.run(number(host), "ip address flush dev eth0 label eth0:vip");
    }

    /** Connects a machine that is off to the network again, once the kernel has forgotten its connections. */
    void reconnect(String host) throws IOException, InterruptedException {
        Await.untilTrue(
                Await.TIMEOUT,
                () -> host + " has forgotten its connections",
                () -> inNetworkOf(host, "ss", "-Htn", "sport = :5223").isBlank());
        network.setLinkUp(number(host), true);
    }

    /** Boots a machine again from its disk. */
    void powerOn(String host, String services) throws IOException, InterruptedException {
        reconnect(host);
        machines.powerOn(number(host));
        run(host, "systemctl start systemd-user-sessions ssh " + services);
    }

    /** Runs a program of the test's host in a machine's network, also while that machine is off. */
    String inNetworkOf(String host, String... command) {
        try {
            return Shell.run(inNetworkOf(host, List.of(command)).toArray(String[]::new));
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new AssertionError(interrupted);
        }
    }

    /** Returns the command line that runs a program of the test's host in a machine's network. */
    List<String> inNetworkOf(String host, List<String> command) {
        return Stream.concat(network.wrapper(number(host)).stream(), command.stream())
                .toList();
    }

    /** Gives these hosts a newer package. Machines that boot from now on have only that one. */
    void release(Path newer, String version, List<String> hosts) throws IOException {
        debian = newer;
        debianName = "trestle_" + version + "_all.deb";
        for (String host : hosts) {
            Files.copy(debian, home(host).resolve(debianName));
        }
    }

    Path home(String host) {
        return machines.root(number(host)).resolve("root");
    }

    String address(String host) {
        return network.address(number(host));
    }

    /** Moves the guide's addresses into the subnet of the test. */
    String withOwnSubnet(String text) {
        return GUIDE_ADDRESS.matcher(text).replaceAll(address -> network.address(Integer.parseInt(address.group(1))));
    }

    List<String> shell(String host) {
        return machines.shell(number(host));
    }

    /** Runs commands of the test, which must succeed, in root's home directory. */
    String run(String host, String commands) {
        try {
            return machines.run(number(host), "set -e; cd /root\n" + commands);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new AssertionError(interrupted);
        }
    }

    private static int number(String host) {
        return Objects.requireNonNull(HOSTS.get(host), host);
    }
}

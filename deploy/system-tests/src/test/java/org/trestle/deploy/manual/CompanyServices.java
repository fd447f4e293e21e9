package org.trestle.deploy.manual;

import static org.trestle.deploy.manual.GuideMachines.DOMAIN;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;

/** The services that the guide's reader already has: a DNS server, a private CA, and a chat service with a webhook. */
final class CompanyServices implements AutoCloseable {
    private static final int SERVER = 1;
    private static final String SOA = " 300 IN SOA ns." + DOMAIN + ". ops." + DOMAIN + ". 1 300 300 300 300\n";

    /** The command "ip netns exec" gives this script its own mounts. */
    private static final String CURL = """
            mount --bind resolv.conf /etc/resolv.conf
            exec curl --silent --show-error --fail-with-body --max-time 60 --noproxy '*' --cacert ca.crt "$@"
            """;

    private final Namespaces network;
    private final Path directory;
    private final Process webhook;
    private Process dns;

    CompanyServices(Namespaces network, Path directory) throws IOException, InterruptedException {
        this.network = network;
        this.directory = Files.createDirectory(directory);
        run("""
                openssl req -x509 -newkey rsa:2048 -nodes -days 3650 -subj '/CN=Example CA' -keyout ca.key -out ca.crt \\
                  -addext keyUsage=critical,keyCertSign
                openssl req -new -newkey rsa:2048 -nodes -subj /CN=$0 -addext subjectAltName=DNS:$0 -keyout chat.key -out chat.csr
                """, "chat." + DOMAIN);
        sign(directory.resolve("chat.csr"), directory.resolve("chat.crt"));
        // The empty root zone makes the server deny other names, as a resolver would.
        Files.writeString(directory.resolve("root.zone"), "." + SOA);
        Files.writeString(directory.resolve("nsd.conf"), """
                server:
                  ip-address: %s
                  username: ""
                  zonesdir: "%s"
                  xfrdir: "%2$s"
                  pidfile: ""
                  database: ""
                  zonelistfile: zone.list
                  xfrdfile: ""
                remote-control:
                  control-enable: no
                zone:
                  name: .
                  zonefile: root.zone
                zone:
                  name: %s
                  zonefile: company.zone
                """.formatted(resolver(), directory, DOMAIN));
        Files.writeString(directory.resolve("resolv.conf"), "nameserver " + resolver() + "\n");
        dns = serveZone("");
        String receiver = Path.of("system-tests/src/test/python/webhook_receiver.py")
                .toAbsolutePath()
                .toString();
        webhook = start("webhook", 443, Programs.PYTHON, receiver, resolver(), "443", "chat.crt", "chat.key");
    }

    String resolver() {
        return network.address(SERVER);
    }

    Path caCertificate() {
        return directory.resolve("ca.crt");
    }

    /** Issues a certificate with the names that the request asks for. */
    void sign(Path request, Path certificate) throws IOException, InterruptedException {
        run(
                "openssl x509 -req -in \"$0\" -out \"$1\" -CA ca.crt -CAkey ca.key -days 365 -copy_extensions copy",
                request.toString(),
                certificate.toString());
    }

    /** Adds records to the addresses of the hosts, which the zone has from the beginning. */
    void publish(String records) throws IOException, InterruptedException {
        stop(dns);
        Await.untilTrue(Await.TIMEOUT, () -> "the workers of nsd have ended", () -> !listens(53));
        dns = serveZone(records);
    }

    /** Runs curl as on an employee's device, which uses this DNS server and trusts only this CA, and returns the response's body. */
    String curl(String... arguments) throws IOException, InterruptedException {
        List<String> words = new ArrayList<>(network.wrapper(SERVER));
        words.addAll(List.of("env", "-C", directory.toString(), "sh", "-ec", CURL, "curl"));
        words.addAll(List.of(arguments));
        return Shell.run(words.toArray(String[]::new));
    }

    /** Waits until the webhook has received a request that contains all of these texts. */
    void awaitNotification(String... parts) {
        Await.untilTrue(
                Await.TIMEOUT.multipliedBy(2),
                () -> "the webhook receives " + Arrays.toString(parts) + ":\n" + log("webhook"),
                () -> log("webhook").lines().anyMatch(line -> Stream.of(parts).allMatch(line::contains)));
    }

    void forgetNotifications() throws IOException {
        Files.writeString(directory.resolve("webhook.log"), "");
    }

    private Process serveZone(String records) throws IOException {
        StringBuilder zone = new StringBuilder("@" + SOA + "@ 300 IN NS ns\n");
        Stream.of("ns", "chat").forEach(name -> zone.append(name + " 300 IN A " + resolver() + "\n"));
        GuideMachines.HOSTS.forEach(
                (name, number) -> zone.append(name + " 300 IN A " + network.address(number) + "\n"));
        Files.writeString(directory.resolve("company.zone"), zone + records);
        return start("nsd", 53, "/usr/sbin/nsd", "-d", "-c", "nsd.conf");
    }

    private Process start(String name, int port, String... command) throws IOException {
        List<String> words = new ArrayList<>(network.wrapper(SERVER));
        words.addAll(List.of(command));
        Process process = new ProcessBuilder(words)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(
                        directory.resolve(name + ".log").toFile()))
                .start();
        Await.untilTrue(Await.TIMEOUT, () -> name + " listens:\n" + log(name), () -> listens(port));
        return process;
    }

    private boolean listens(int port) {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(resolver(), port), 1000);
            return true;
        } catch (IOException refused) {
            return false;
        }
    }

    private String log(String name) {
        try {
            return Files.readString(directory.resolve(name + ".log"));
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private void run(String script, String... arguments) throws IOException, InterruptedException {
        Shell.run(Stream.concat(Stream.of("env", "-C", directory.toString(), "sh", "-ec", script), Stream.of(arguments))
                .toArray(String[]::new));
    }

    private void stop(Process server) throws InterruptedException {
        server.destroy();
        server.waitFor();
    }

    @Override
    public void close() throws InterruptedException {
        stop(webhook);
        stop(dns);
    }
}

package org.trestle.deploy.proxy;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Ports;

/** A real proxy that runs an example configuration of the distribution, in which only addresses and paths are replaced. */
final class ExampleProxy implements AutoCloseable {
    private static final Path EXAMPLES = NodeProcess.DISTRIBUTION.resolve("conf/examples");

    /** What the main configuration file of an installed nginx provides. */
    private static final String NGINX_MAIN = """
            load_module /usr/lib/nginx/modules/ngx_stream_module.so;
            daemon off;
            master_process off;
            pid nginx.pid;
            error_log stderr warn;
            events {}
            http {
                access_log off;
                client_body_temp_path temp;
                proxy_temp_path temp;
                fastcgi_temp_path temp;
                uwsgi_temp_path temp;
                scgi_temp_path temp;
                include nginx-http.conf;
            }
            include nginx-stream.conf;
            """;

    /** Keeps Caddy from opening its administration port and port 80. */
    private static final String CADDY_MAIN = "{\n\tadmin off\n\tauto_https disable_redirects\n}\nimport Caddyfile\n";

    private final Path directory;
    private final Process process;
    private final int webPort;

    /** @param directory contains the certificate files that the examples name */
    ExampleProxy(String program, Path directory, NodeProcess node, int nodeWebPort) throws IOException {
        this.directory = directory;
        this.webPort = Ports.free(3, List.of("127.0.0.1"));
        List<String> command = switch (program) {
            case "nginx" -> {
                install(node, nodeWebPort, "nginx-http.conf", "nginx-stream.conf");
                yield List.of(program, "-e", "stderr", "-p", directory + "/", "-c", write("main.conf", NGINX_MAIN));
            }
            case "haproxy" -> {
                install(node, nodeWebPort, "haproxy.cfg");
                yield List.of(program, "-db", "-n", "200", "-f", "haproxy.cfg");
            }
            case "traefik" -> {
                install(node, nodeWebPort, "traefik.yml", "traefik-routes.yml");
                yield List.of(program, "--configfile=traefik.yml");
            }
            case "caddy" -> {
                install(node, nodeWebPort, "Caddyfile");
                yield List.of(program, "run", "--adapter", "caddyfile", "--config", write("main.caddy", CADDY_MAIN));
            }
            default -> throw new IllegalArgumentException("there is no example for " + program);
        };
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("proxy.log").toFile());
        List.of("HOME", "XDG_DATA_HOME", "XDG_CONFIG_HOME")
                .forEach(name -> builder.environment().put(name, directory.toString()));
        this.process = builder.start();
    }

    /** The one node stands in for all three nodes of the examples. */
    private void install(NodeProcess node, int nodeWebPort, String... files) throws IOException {
        String nodes = "10\\.0\\.0\\.[123]:";
        for (String file : files) {
            write(
                    file,
                    Files.readString(EXAMPLES.resolve(file))
                            .replaceAll(nodes + "8443", node.address() + ":" + nodeWebPort)
                            .replaceAll(nodes + "5222", node.address() + ":" + node.clientPort())
                            .replaceAll(nodes + "5223", node.address() + ":" + node.componentPort())
                            .replace("0.0.0.0:443", "127.0.0.1:" + webPort)
                            .replace("0.0.0.0:5222", "127.0.0.1:" + clientPort())
                            .replace("0.0.0.0:5223", "127.0.0.1:" + componentPort())
                            .replace("example.com:443", "example.com:" + webPort)
                            .replace("/etc/ssl/xmpp", directory.toString())
                            .replace("/etc/traefik", directory.toString()));
        }
    }

    private String write(String file, String text) throws IOException {
        return Files.writeString(directory.resolve(file), text).toString();
    }

    int webPort() {
        return webPort;
    }

    int clientPort() {
        return webPort + 1;
    }

    int componentPort() {
        return webPort + 2;
    }

    void assertRunning() {
        assertTrue(process.isAlive(), this::log);
    }

    String log() {
        try {
            return Files.readString(directory.resolve("proxy.log"));
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    @Override
    public void close() throws InterruptedException {
        process.destroyForcibly().waitFor(60, TimeUnit.SECONDS);
    }
}

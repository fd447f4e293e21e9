package org.trestle.deploy.jitsi;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Ports;
import org.trestle.deploy.support.ProcessCluster;

/** Real nginx with the distribution's file for Jitsi Meet, behind a site that forwards to it as Jitsi's does. */
final class Nginx implements AutoCloseable {
    private static final Path SHIPPED = NodeProcess.DISTRIBUTION.resolve("conf/examples/nginx-jitsi.conf");

    private final Path directory;
    private final Process process;
    private final int port;

    private Nginx(Path directory, Process process, int port) {
        this.directory = directory;
        this.process = process;
        this.port = port;
    }

    /** Only the addresses in the shipped file are replaced. */
    static Nginx start(List<String> nodes) throws IOException {
        Path directory = Files.createTempDirectory("trestle-it-");
        int port = Ports.free(2, List.of("127.0.0.1"));
        String shipped = replace(Files.readString(SHIPPED), "listen 127.0.0.1:5280", "listen 127.0.0.1:" + (port + 1));
        for (int i = 0; i < nodes.size(); i++) {
            shipped = replace(shipped, "10.0.0." + (i + 1) + ":8443", nodes.get(i));
        }
        Files.writeString(directory.resolve("trestle.conf"), shipped);
        Path config = Files.writeString(directory.resolve("nginx.conf"), """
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
                    include trestle.conf;
                    server {
                        listen 127.0.0.1:%d;
                        location / {
                            proxy_pass http://127.0.0.1:%d;
                            proxy_http_version 1.1;
                            proxy_set_header Host $http_host;
                            proxy_set_header Upgrade $http_upgrade;
                            proxy_set_header Connection upgrade;
                            proxy_set_header X-Forwarded-For $remote_addr;
                        }
                    }
                }
                """.formatted(port, port + 1));
        Process process = new ProcessBuilder("nginx", "-e", "stderr", "-p", directory + "/", "-c", config.toString())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("log").toFile())
                .start();
        Nginx nginx = new Nginx(directory, process, port);
        Await.untilTrue(Await.TIMEOUT, () -> "nginx listens: " + nginx.log(), nginx::listens);
        return nginx;
    }

    private static String replace(String text, String from, String to) {
        assertTrue(text.contains(from), SHIPPED + " lacks " + from);
        return text.replace(from, to);
    }

    private boolean listens() {
        assertTrue(process.isAlive(), this::log);
        try {
            new Socket("127.0.0.1", port).close();
            return true;
        } catch (IOException notYet) {
            return false;
        }
    }

    /** The host and port of the site. */
    String site() {
        return "127.0.0.1:" + port;
    }

    String log() {
        try {
            return Files.readString(directory.resolve("log"));
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    @Override
    public void close() throws IOException, InterruptedException {
        process.destroyForcibly().waitFor(60, TimeUnit.SECONDS);
        ProcessCluster.delete(directory);
    }
}

package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaders;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;
import org.trestle.admin.web.login.TestAdminAccounts;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.operations.cluster.ReadinessMonitor;
import org.trestle.runtime.shell.CommandLineInvocation;
import org.trestle.runtime.shell.Terminal;

/** A complete node in this process, with its commands and its HTTP routes. Every password is {@code top-secret}. */
abstract class RunningNodeFixture {
    Node node;
    private int requests;

    static Node startNode(Path place) throws Exception {
        return startNode(place, SshConsoleFixture.freePort());
    }

    /** Starts a node whose ports for clients, components, the cluster and SSH begin at {@code base}. */
    static Node startNode(Path place, int base) throws Exception {
        return startNode(place, base, "");
    }

    static Node startNode(Path place, int base, String options) throws Exception {
        Path file = Files.writeString(
                place.resolve("node.conf"), """
                trestle {
                  data = data
                  listen { address = 127.0.0.1, client = %d, component = %d, cluster = %d, web = null, ssh = %d }
                  turn.enabled = false
                  clients.plain-on-loopback = true
                  %s
                }
                """.formatted(base, base + 1, base + 2, base + 3, options));
        return startAndAwaitReady(file);
    }

    private static Node startAndAwaitReady(Path file) throws Exception {
        CompletableFuture<Void> ready = new CompletableFuture<>();
        AppenderBase<ILoggingEvent> reader = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent line) {
                if (line.getMessage().startsWith("READY")) {
                    ready.complete(null);
                }
            }
        };
        reader.start();
        Logger log = (Logger) LoggerFactory.getLogger(ReadinessMonitor.class);
        log.setLevel(Level.INFO);
        log.addAppender(reader);
        try {
            Node started = Node.start(NodeOptions.load(file, null));
            ready.get(60, TimeUnit.SECONDS);
            return started;
        } finally {
            log.detachAppender(reader);
            log.setLevel(null);
        }
    }

    String createLink(String creator, String command, String form) throws Exception {
        String answer = new String(
                send("POST", "/api/v2/xmpp/" + command, form, withForm(basic(creator)))
                        .content(),
                StandardCharsets.UTF_8);
        Matcher token = Pattern.compile("preauth=(\\w+)").matcher(answer);
        assertTrue(token.find(), answer);
        return token.group(1);
    }

    boolean isUsable(String token) throws Exception {
        return send("POST", "/api/invite/lookup", "token=" + token, withForm())
                        .status()
                        .code()
                == 200;
    }

    static String[] withForm(String... headers) {
        return Stream.concat(Stream.of(headers), Stream.of("Content-Type", "application/x-www-form-urlencoded"))
                .toArray(String[]::new);
    }

    HttpRoute routeOf(String path) {
        return node.routes().stream()
                .filter(route -> route.serves(path))
                .findFirst()
                .orElseThrow();
    }

    static String[] basic(String name) {
        return new String[] {"Authorization", TestAdminAccounts.basic(name + ":top-secret"), "X-Trestle", "1"};
    }

    HttpRouteResponse send(String method, String path, String... headers) throws Exception {
        return send(method, path, "", headers);
    }

    HttpRouteResponse send(String method, String path, String body, String[] headers) throws Exception {
        HttpHeaders all = new DefaultHttpHeaders();
        for (int i = 0; i < headers.length; i += 2) {
            all.add(headers[i], headers[i + 1]);
        }
        // The addresses differ, so that the limit on failed logins does not answer in place of the route.
        InetSocketAddress client = new InetSocketAddress("192.0.2." + (1 + requests++ % 250), 1);
        return routeOf(path)
                .answer(new HttpRequest(
                        method,
                        path,
                        Map.of(),
                        path,
                        all,
                        body.getBytes(StandardCharsets.UTF_8),
                        ConnectionPeer.direct(client),
                        true,
                        "example.com",
                        new CompletableFuture<>(),
                        () -> {}))
                .toCompletableFuture()
                .get(60, TimeUnit.SECONDS);
    }

    String run(String line) throws IOException {
        StringBuilder output = new StringBuilder();
        List<String> words = List.of((line.startsWith("trestle ") ? line : "xmpp " + line).split(" "));
        node.commands().run(new CommandLineInvocation(words.get(0), words.subList(1, words.size())), new Terminal() {
            @Override
            public void out(String text) {
                output.append(text);
            }

            @Override
            public void err(String text) {
                output.append(text);
            }

            @Override
            public byte[] file(String name) {
                throw new AssertionError("no command here reads a file");
            }

            @Override
            public String secret(String prompt) {
                return "top-secret";
            }
        });
        assertFalse(output.toString().contains("FAILURE"), output::toString);
        return output.toString();
    }
}

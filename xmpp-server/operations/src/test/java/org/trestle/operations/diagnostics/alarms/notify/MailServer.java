package org.trestle.operations.diagnostics.alarms.notify;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;
import org.trestle.operations.diagnostics.alarms.notify.NotificationConfig.Security;

/**
 * A loopback SMTP server that serves one client at a time and records its input. Over TLS, it requires authentication.
 */
final class MailServer implements AutoCloseable {
    static final String USER = "alarms";
    static final String PASSWORD = "secret";

    final List<String> lines = new CopyOnWriteArrayList<>();

    /** The responses to particular command lines. */
    final Map<String, String> responses = new ConcurrentHashMap<>();

    private final ServerSocket socket;
    private final Security security;
    private final @Nullable SSLContext tls;

    MailServer(Security security, @Nullable SSLContext tls) throws IOException {
        this.security = security;
        this.tls = tls;
        socket = new ServerSocket(0, 5, InetAddress.getLoopbackAddress());
        CompletableFuture.runAsync(this::serve);
    }

    int port() {
        return socket.getLocalPort();
    }

    private void serve() {
        while (!socket.isClosed()) {
            try (Socket client = socket.accept()) {
                if (talk(security == Security.TLS ? secured(client) : client)) {
                    talk(secured(client));
                }
            } catch (IOException gone) {
                lines.add("(gone)");
            }
        }
    }

    private SSLSocket secured(Socket client) throws IOException {
        SSLSocket secured = (SSLSocket) tls.getSocketFactory().createSocket(client, null, client.getPort(), false);
        secured.setUseClientMode(false);
        return secured;
    }

    /** Returns true if the client has requested STARTTLS. */
    private boolean talk(Socket client) throws IOException {
        boolean safe = client instanceof SSLSocket;
        BufferedReader in = new BufferedReader(new InputStreamReader(client.getInputStream(), StandardCharsets.UTF_8));
        if (!safe || security == Security.TLS) {
            respond(client, "220 ready");
        }
        boolean content = false;
        for (String line = in.readLine(); line != null && !line.equals("QUIT"); line = in.readLine()) {
            lines.add(line);
            if (content) {
                content = !line.equals(".");
                respond(client, content ? "" : "250 queued as 4F1");
            } else if (line.startsWith("EHLO")) {
                String offer = safe ? "AUTH PLAIN" : security == Security.STARTTLS ? "STARTTLS" : "8BITMIME";
                respond(client, "250-localhost\r\n250 " + offer);
            } else if (line.equals("STARTTLS")) {
                respond(client, "220 go on");
                return true;
            } else if (line.startsWith("AUTH")) {
                respond(client, mayEnter(line) ? "235 welcome" : "535 wrong");
            } else {
                content = line.equals("DATA");
                respond(client, content ? "354 go on" : responses.getOrDefault(line, "250 ok"));
            }
        }
        return false;
    }

    /** An authorization identity may precede the first NUL (RFC 4616). */
    private static boolean mayEnter(String line) {
        byte[] words = Base64.getDecoder().decode(line.substring("AUTH PLAIN ".length()));
        return new String(words, StandardCharsets.UTF_8).endsWith("\0" + USER + "\0" + PASSWORD);
    }

    private static void respond(Socket client, String answer) throws IOException {
        if (!answer.isEmpty()) {
            client.getOutputStream().write((answer + "\r\n").getBytes(StandardCharsets.UTF_8));
        }
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}

package org.trestle.deploy.support.client;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.Base64;
import java.util.Map;
import java.util.TreeMap;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;

/** Calls the HTTPS port of a node with an operator's credentials. Each request uses a new connection. */
public final class WebApi {
    public static final SSLSocketFactory TLS = trustingAnyCertificate();

    private final NodeProcess node;
    private final String authorization;

    public WebApi(NodeProcess node, String user, String password) {
        this.node = node;
        this.authorization =
                "Basic " + Base64.getEncoder().encodeToString((user + ":" + password).getBytes(StandardCharsets.UTF_8));
    }

    private static SSLSocketFactory trustingAnyCertificate() {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, new TrustManager[] {new TestClient.AnyCertificate()}, null);
            return context.getSocketFactory();
        } catch (GeneralSecurityException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    public String get(String path) throws IOException {
        return request(path, "", null);
    }

    public String post(String path, String contentType, String body) throws IOException {
        return request(path, contentType, body);
    }

    /** Returns every sample of {@code /metrics}, keyed by its name and labels. */
    public Map<String, Double> metrics() throws IOException {
        Map<String, Double> samples = new TreeMap<>();
        get("/metrics").lines().filter(line -> !line.startsWith("#")).forEach(line -> {
            int space = line.lastIndexOf(' ');
            samples.put(line.substring(0, space), Double.parseDouble(line.substring(space + 1)));
        });
        return samples;
    }

    /** Returns the body of the response, and fails unless its status is 200. */
    private String request(String path, String contentType, @Nullable String body) throws IOException {
        HttpsURLConnection connection =
                (HttpsURLConnection) URI.create("https://" + node.address() + ":" + node.sharedPort() + path)
                        .toURL()
                        .openConnection();
        connection.setSSLSocketFactory(TLS);
        connection.setHostnameVerifier((host, session) -> true);
        connection.setReadTimeout((int) Await.TIMEOUT.toMillis());
        connection.setRequestProperty("Authorization", authorization);
        connection.setRequestProperty("Connection", "close");
        if (body != null) {
            connection.setDoOutput(true);
            connection.setRequestProperty("Content-Type", contentType);
            connection.getOutputStream().write(body.getBytes(StandardCharsets.UTF_8));
        }
        int status = connection.getResponseCode();
        try (InputStream in = status < 400 ? connection.getInputStream() : connection.getErrorStream()) {
            String text = in == null ? "" : new String(in.readAllBytes(), StandardCharsets.UTF_8);
            if (status != 200) {
                throw new IOException(node + " answered " + path + " with status " + status + ": " + text);
            }
            return text;
        }
    }
}

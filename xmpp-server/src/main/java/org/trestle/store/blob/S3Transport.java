package org.trestle.store.blob;

import com.github.davidmoten.aws.lw.client.HttpClient;
import com.github.davidmoten.aws.lw.client.ResponseInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.URL;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.budget.BoundedExecutors;

/**
 * Sends the requests that the S3 library has signed. Unlike the library's own transport, it streams the request body,
 * accepts a private CA, and does not follow redirects.
 *
 * @param tls null uses the host's trust store
 * @param body the request body, or null if there is none
 */
record S3Transport(@Nullable SSLSocketFactory tls, @Nullable InputStream body, long bodyBytes) implements HttpClient {
    private static final int BUFFER_BYTES = 64 * 1024;
    private static final Executor DISCONNECTOR = BoundedExecutors.create("s3-disconnect", 4, 65_536);

    @Override
    public ResponseInputStream request(
            URL url,
            String method,
            Map<String, String> headers,
            byte[] unused,
            int connectTimeoutMillis,
            int readTimeoutMillis)
            throws IOException {
        HttpURLConnection connection = (HttpURLConnection) url.openConnection();
        if (tls != null && connection instanceof HttpsURLConnection secure) {
            secure.setSSLSocketFactory(tls);
        }
        connection.setRequestMethod(method);
        connection.setInstanceFollowRedirects(false);
        connection.setConnectTimeout(connectTimeoutMillis);
        connection.setReadTimeout(readTimeoutMillis);
        headers.forEach(connection::setRequestProperty);
        try {
            if (body != null) {
                send(connection, body, readTimeoutMillis);
            }
            int status = connection.getResponseCode();
            InputStream stream = status < 400 ? connection.getInputStream() : connection.getErrorStream();
            InputStream content = stream == null ? InputStream.nullInputStream() : stream;
            Map<String, List<String>> fields = new HashMap<>(connection.getHeaderFields());
            // Remove the status line, which HttpURLConnection lists under a null key.
            fields.remove(null);
            return new ResponseInputStream(content, status, fields, content);
        } catch (IOException | RuntimeException failure) {
            connection.disconnect();
            throw failure;
        }
    }

    private void send(HttpURLConnection connection, InputStream content, int timeoutMillis) throws IOException {
        connection.setRequestProperty("Content-Type", "application/octet-stream");
        connection.setDoOutput(true);
        connection.setFixedLengthStreamingMode(bodyBytes);
        OutputStream out = connection.getOutputStream();
        for (long remaining = bodyBytes; remaining > 0; ) {
            byte[] piece = content.readNBytes((int) Math.min(BUFFER_BYTES, remaining));
            if (piece.length == 0) {
                throw new EOFException("the content ended " + remaining + " bytes early");
            }
            // A socket has no write timeout, so a write that stalls is ended by closing the connection.
            CompletableFuture<Boolean> stalled =
                    new CompletableFuture<Boolean>().completeOnTimeout(true, timeoutMillis, TimeUnit.MILLISECONDS);
            stalled.thenAccept(timedOut -> {
                if (timedOut) {
                    CompletableFuture.runAsync(connection::disconnect, DISCONNECTOR);
                }
            });
            try {
                out.write(piece);
            } finally {
                stalled.complete(false);
            }
            remaining -= piece.length;
        }
        out.close();
    }
}

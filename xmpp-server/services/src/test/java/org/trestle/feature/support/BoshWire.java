package org.trestle.feature.support;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.trestle.server.Wire;

/** A minimal BOSH client that gives the test control over the request IDs. */
public final class BoshWire {
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private static final String XMPP = "xmlns:xmpp='urn:xmpp:xbosh' ";

    private final URI address;
    public String sid = "";
    public long rid = 1000;

    public BoshWire(int port) {
        address = URI.create("http://127.0.0.1:" + port + "/http-bind");
    }

    /** Posts this text unchanged. */
    public CompletableFuture<HttpResponse<String>> post(String text) {
        return HTTP.sendAsync(
                HttpRequest.newBuilder(address)
                        .header("Content-Type", "text/xml; charset=utf-8")
                        .POST(HttpRequest.BodyPublishers.ofString(text))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    public CompletableFuture<String> request(long number, String attributes, String content) {
        return post("<body xmlns='http://jabber.org/protocol/httpbind' sid='" + sid + "' rid='" + number + "' "
                        + attributes + ">" + content + "</body>")
                .thenApply(HttpResponse::body);
    }

    /** Sends the next request, which the server may hold. */
    public CompletableFuture<String> next(String attributes, String content) {
        return request(++rid, attributes, content);
    }

    public static String get(CompletableFuture<String> answer) throws Exception {
        return answer.get(90, TimeUnit.SECONDS);
    }

    public String send(String content) throws Exception {
        return get(next("", content));
    }

    /** Opens a session and returns the response. */
    public String open(String attributes) throws Exception {
        String answer = get(post("<body xmlns='http://jabber.org/protocol/httpbind' to='trestle.test' ver='1.6' rid='"
                        + rid + "' " + XMPP + "xmpp:version='1.0' " + attributes + "/>")
                .thenApply(HttpResponse::body));
        Matcher named = Pattern.compile(" sid='([^']+)'").matcher(answer);
        sid = named.find() ? named.group(1) : "";
        return answer;
    }

    public String restart() throws Exception {
        return get(next(XMPP + "xmpp:restart='true'", ""));
    }

    public static BoshWire client(int port, String account, String resource) throws Exception {
        BoshWire wire = new BoshWire(port);
        wire.open("wait='60' hold='1'");
        wire.until(wire.send(Wire.auth(account)), "<success");
        wire.until(wire.restart(), "<bind ");
        String bound = wire.send("<iq xmlns='jabber:client' type='set' id='b'>"
                + "<bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'><resource>" + resource + "</resource></bind></iq>");
        wire.until(bound, account + "@trestle.test/" + resource);
        return wire;
    }

    /** Polls until the text has arrived. It may already be in {@code answer}. */
    public String until(String answer, String text) throws Exception {
        StringBuilder all = new StringBuilder(answer);
        while (all.indexOf(text) < 0) {
            String more = send("");
            if (more.contains("type='terminate'")) {
                throw new IOException("the session ended before " + text + " came: " + all + more);
            }
            all.append(more);
        }
        return all.toString();
    }
}

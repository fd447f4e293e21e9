package org.trestle.operations.certificates.acme;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.bouncycastle.pkcs.PKCS10CertificationRequest;
import org.jose4j.jwk.PublicJsonWebKey;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.lang.JoseException;
import org.jspecify.annotations.Nullable;
import org.shredzone.acme4j.toolbox.JSON;
import org.shredzone.acme4j.toolbox.JSONBuilder;
import org.trestle.cluster.pki.PemText;
import org.trestle.net.SubjectAltNames;
import org.trestle.runtime.pki.TestCa;

/** A local ACME server (RFC 8555) that verifies signatures and nonces and validates challenges against the nodes. */
public final class AcmeServer implements AutoCloseable {
    private static final String ERROR = "urn:ietf:params:acme:error:";

    static {
        // Otherwise each response waits for a delayed acknowledgement.
        System.setProperty("sun.net.httpserver.nodelay", "true");
    }

    private final HttpServer http;
    private final TestCa root;
    private final TestCa lower;
    private final ChallengeValidator check;
    private final Set<String> nonces = ConcurrentHashMap.newKeySet();
    private final Map<String, PublicJsonWebKey> accounts = new ConcurrentHashMap<>();
    private final Map<String, Order> orders = new ConcurrentHashMap<>();
    private final AtomicInteger numbers = new AtomicInteger();

    /** The number of valid nonces to reject before accepting one. */
    public final AtomicInteger badNonces = new AtomicInteger();

    /** The names to reject, each with its error message. */
    public final Map<String, String> refused = new ConcurrentHashMap<>();

    /** The validity period of subsequently issued certificates. */
    public volatile Duration life = Duration.ofDays(90);

    /** The number of certificate downloads to answer with a server error. */
    public final AtomicInteger failingDownloads = new AtomicInteger();

    /** The names whose challenges fail. */
    public final Set<String> unreachable = ConcurrentHashMap.newKeySet();

    /** The start of the suggested renewal window, which lasts one day (RFC 9773); null disables renewal information. */
    public volatile @Nullable Instant renewalWindow;

    /** The requests received, in order. */
    public final List<String> log = new CopyOnWriteArrayList<>();

    private static final class Order {
        private final String number;
        private final String account;
        private final List<String> names;
        private final Map<String, String> status = new HashMap<>();
        private final Map<String, Problem> problems = new HashMap<>();
        private byte @Nullable [] chain;

        private Order(String number, String account, List<String> names) {
            this.number = number;
            this.account = account;
            this.names = names;
            names.forEach(name -> status.put(name, "pending"));
        }

        private String state() {
            if (chain != null) {
                return "valid";
            }
            if (status.containsValue("invalid")) {
                return "invalid";
            }
            return status.containsValue("pending") ? "pending" : "ready";
        }
    }

    /** An error document (RFC 7807). */
    static final class Problem extends Exception {
        private static final long serialVersionUID = 1L;
        private final String type;

        Problem(String type, String detail) {
            super(detail);
            this.type = type;
        }

        private JSONBuilder json() {
            return new JSONBuilder().put("type", ERROR + type).put("detail", getMessage());
        }
    }

    /** @param ports the nodes' ports for each challenge type, which are contacted in rotation */
    public AcmeServer(int port, Map<String, List<Integer>> ports) throws Exception {
        this.root = TestCa.root("Test root");
        this.lower = root.intermediate("Test authority");
        this.check = new ChallengeValidator(ports);
        this.http = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
        http.setExecutor(Executors.newCachedThreadPool());
        http.createContext("/", this::serve);
        http.start();
    }

    public String directory() {
        return url("/directory");
    }

    private String url(String path) {
        return "http://127.0.0.1:" + http.getAddress().getPort() + path;
    }

    private void serve(HttpExchange exchange) throws IOException {
        try (exchange) {
            String nonce = "n" + numbers.incrementAndGet();
            nonces.add(nonce);
            exchange.getResponseHeaders().set("Replay-Nonce", nonce);
            try {
                answer(exchange, exchange.getRequestURI().getPath());
            } catch (Problem problem) {
                send(exchange, 400, "application/problem+json", problem.json().toString());
            } catch (Exception broken) {
                broken.printStackTrace();
                send(
                        exchange,
                        500,
                        "application/problem+json",
                        new Problem("serverInternal", broken.toString()).json().toString());
            }
        }
    }

    private void answer(HttpExchange exchange, String path) throws Exception {
        if (path.equals("/directory")) {
            JSONBuilder directory = new JSONBuilder();
            List.of("newNonce", "newAccount", "newOrder").forEach(each -> directory.put(each, url("/" + each)));
            if (renewalWindow != null) {
                directory.put("renewalInfo", url("/renewalInfo"));
            }
            directory.object("meta").put("termsOfService", url("/terms"));
            send(exchange, 200, "application/json", directory.toString());
        } else if (path.startsWith("/renewalInfo/")) {
            log.add("renewalInfo " + path.substring("/renewalInfo/".length()));
            JSONBuilder info = new JSONBuilder();
            info.object("suggestedWindow")
                    .put("start", renewalWindow)
                    .put("end", renewalWindow.plus(Duration.ofDays(1)));
            exchange.getResponseHeaders().set("Retry-After", "21600");
            send(exchange, 200, "application/json", info.toString());
        } else if (path.equals("/newNonce")) {
            exchange.sendResponseHeaders(200, -1);
        } else {
            JsonWebSignature signed = new JsonWebSignature();
            JSON body = JSON.parse(exchange.getRequestBody());
            signed.setCompactSerialization(
                    body.get("protected").asString() + "." + body.get("payload").asString() + "."
                            + body.get("signature").asString());
            act(exchange, path, signed);
        }
    }

    private void act(HttpExchange exchange, String path, JsonWebSignature signed) throws Exception {
        String known = signed.getHeader("kid");
        PublicJsonWebKey key = known == null ? signed.getJwkHeader() : accounts.get(known);
        if (key == null) {
            throw new Problem("accountDoesNotExist", "there is no account " + known);
        }
        signed.setKey(key.getPublicKey());
        if (!signed.verifySignature() || !url(path).equals(signed.getHeader("url"))) {
            throw new Problem("malformed", "the signature is not right");
        }
        if (!nonces.remove(signed.getHeader("nonce")) || badNonces.getAndUpdate(left -> Math.max(0, left - 1)) > 0) {
            throw new Problem("badNonce", "the nonce is not one of mine");
        }
        String payload = signed.getPayload();
        String[] words = path.substring(1).split("/");
        log.add(words[0]);
        if (words[0].equals("certificate") && failingDownloads.getAndUpdate(left -> Math.max(0, left - 1)) > 0) {
            throw new Problem("serverInternal", "the service is busy");
        }
        switch (words[0]) {
            case "newAccount" -> account(exchange, JSON.parse(payload), key);
            case "newOrder" -> order(exchange, JSON.parse(payload), String.valueOf(known));
            case "order" -> send(exchange, 200, "application/json", json(order(words[1])));
            case "authorization" ->
                send(
                        exchange,
                        200,
                        "application/json",
                        json(order(words[1]), words[2]).toString());
            case "challenge" -> challenge(exchange, order(words[1]), words[2], words[3], payload, key);
            case "finalize" -> issue(exchange, order(words[1]), JSON.parse(payload));
            case "certificate" ->
                send(
                        exchange,
                        200,
                        "application/pem-certificate-chain",
                        new String(order(words[1]).chain, StandardCharsets.US_ASCII));
            default -> throw new Problem("malformed", "there is nothing at " + path);
        }
    }

    private Order order(String number) {
        return orders.get(number);
    }

    private void account(HttpExchange exchange, JSON wish, PublicJsonWebKey key) throws Problem, IOException {
        if (!wish.get("termsOfServiceAgreed").map(JSON.Value::asBoolean).orElse(false)) {
            throw new Problem("userActionRequired", "agree to the terms of service");
        }
        String location = url("/account/" + numbers.incrementAndGet());
        accounts.put(location, key);
        exchange.getResponseHeaders().set("Location", location);
        send(
                exchange,
                201,
                "application/json",
                new JSONBuilder().put("status", "valid").toString());
    }

    /** Deletes all accounts, as if the CA had lost its data. */
    public void forgetAccounts() {
        accounts.clear();
    }

    private void order(HttpExchange exchange, JSON wish, String account) throws Problem, IOException {
        wish.get("replaces").map(JSON.Value::asString).ifPresent(id -> log.add("replaces " + id));
        List<String> names = new ArrayList<>();
        for (JSON.Value each : wish.get("identifiers").asArray()) {
            String name = each.asObject().get("value").asString();
            String sentence = refused.get(name);
            if (sentence != null) {
                throw new Problem("rejectedIdentifier", sentence);
            }
            names.add(name);
        }
        Order made = new Order(Integer.toString(numbers.incrementAndGet()), account, names);
        orders.put(made.number, made);
        exchange.getResponseHeaders().set("Location", url("/order/" + made.number));
        send(exchange, 201, "application/json", json(made));
    }

    private String json(Order order) {
        JSONBuilder json = new JSONBuilder()
                .put("status", order.state())
                .put("finalize", url("/finalize/" + order.number))
                .array(
                        "authorizations",
                        order.names.stream()
                                .map(name -> url("/authorization/" + order.number + "/" + name))
                                .toList())
                .array(
                        "identifiers",
                        order.names.stream()
                                .map(name -> Map.of("type", "dns", "value", name))
                                .toList());
        if (order.chain != null) {
            json.put("certificate", url("/certificate/" + order.number));
        }
        return json.toString();
    }

    private JSONBuilder json(Order order, String name) {
        JSONBuilder json = new JSONBuilder().put("status", order.status.get(name));
        json.object("identifier").put("type", "dns").put("value", name);
        return json.array(
                "challenges",
                List.of(
                        challenge(order, name, "http-01").toMap(),
                        challenge(order, name, "tls-alpn-01").toMap()));
    }

    private JSONBuilder challenge(Order order, String name, String type) {
        JSONBuilder json = new JSONBuilder()
                .put("type", type)
                .put("url", url("/challenge/" + order.number + "/" + name + "/" + type))
                .put("token", token(order, name))
                .put("status", order.status.get(name));
        Problem problem = order.problems.get(name);
        if (problem != null) {
            json.put("error", problem.json().toMap());
        }
        return json;
    }

    private static String token(Order order, String name) {
        return Base64.getUrlEncoder()
                .withoutPadding()
                .encodeToString((order.number + "-" + name).getBytes(StandardCharsets.US_ASCII));
    }

    private void challenge(
            HttpExchange exchange, Order order, String name, String type, String payload, PublicJsonWebKey key)
            throws IOException, JoseException {
        if (!payload.isEmpty() && order.status.get(name).equals("pending")) {
            String thumbprint = key.calculateBase64urlEncodedThumbprint("SHA-256");
            String token = token(order, name);
            try {
                if (unreachable.contains(name)) {
                    throw new Problem("dns", "NXDOMAIN looking up A for " + name);
                }
                check.validate(type, name, token, token + "." + thumbprint);
                order.status.put(name, "valid");
            } catch (Problem wrong) {
                order.problems.put(name, wrong);
                order.status.put(name, "invalid");
            }
            log.add(type + " " + name + " " + order.status.get(name));
        }
        exchange.getResponseHeaders()
                .set("Link", "<" + url("/authorization/" + order.number + "/" + name) + ">;rel=\"up\"");
        send(exchange, 200, "application/json", challenge(order, name, type).toString());
    }

    private void issue(HttpExchange exchange, Order order, JSON wish) throws Exception {
        PKCS10CertificationRequest request = new PKCS10CertificationRequest(
                Base64.getUrlDecoder().decode(wish.get("csr").asString()));
        if (!order.state().equals("ready")
                || !new TreeSet<>(SubjectAltNames.all(request)).equals(new TreeSet<>(order.names))) {
            throw new Problem("badCSR", "the request is not for the names of the order");
        }
        order.chain = PemText.write(
                lower.sign(request, order.names, life, BigInteger.valueOf(numbers.incrementAndGet())),
                lower.certificate());
        exchange.getResponseHeaders().set("Location", url("/order/" + order.number));
        send(exchange, 200, "application/json", json(order));
    }

    private static void send(HttpExchange exchange, int status, String type, String content) throws IOException {
        byte[] bytes = content.getBytes(StandardCharsets.UTF_8);
        exchange.getResponseHeaders().set("Content-Type", type);
        exchange.sendResponseHeaders(status, bytes.length);
        exchange.getResponseBody().write(bytes);
    }

    @Override
    public void close() {
        http.stop(0);
    }

    /** Runs the server for manual tests. The arguments are {@code PORT http-01=80,81 tls-alpn-01=443,444}. */
    public static void main(String[] words) throws Exception {
        Map<String, List<Integer>> ports = new HashMap<>();
        for (String word : Arrays.asList(words).subList(1, words.length)) {
            String[] parts = word.split("=");
            ports.put(
                    parts[0],
                    Arrays.stream(parts[1].split(",")).map(Integer::valueOf).toList());
        }
        AcmeServer server = new AcmeServer(Integer.parseInt(words[0]), ports);
        System.out.println(server.directory());
        Thread.currentThread().join();
    }
}

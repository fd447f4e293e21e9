package org.trestle.deploy.support.client;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Assumptions;
import org.trestle.protocol.json.Json;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/** A headless browser with a fake camera and microphone, controlled through W3C WebDriver. */
public final class Browser implements AutoCloseable {
    private static final Duration LIMIT = Duration.ofSeconds(200);
    private static final Pattern PORT = Pattern.compile("started successfully on port ([0-9]+)");
    private static final List<String> SWITCHES = List.of(
            "--headless=new",
            "--no-sandbox",
            "--disable-gpu",
            "--disable-dev-shm-usage",
            "--no-first-run",
            "--disable-background-networking",
            "--disable-component-update",
            "--disable-sync",
            "--use-fake-device-for-media-stream",
            "--use-fake-ui-for-media-stream",
            "--allow-loopback-in-peer-connection",
            "--ignore-certificate-errors",
            "--autoplay-policy=no-user-gesture-required",
            "--disable-features=WebRtcHideLocalIpsWithMdns,BackForwardCache"); // Leaving a page must unload it.

    private final HttpClient http = HttpClient.newHttpClient();
    private final Process driver;
    private final String base;
    private String session = "";

    private Browser(Process driver, String base) {
        this.driver = driver;
        this.base = base;
    }

    /**
     * Like {@link #start}, but skips the test if the installed browser does not start, which is a problem of the host.
     */
    public static Browser startOrSkip(Path directory) {
        try {
            return start(directory);
        } catch (IOException unusable) {
            return Assumptions.abort("skipped: chromium does not start: " + unusable.getMessage());
        }
    }

    static Browser start(Path directory) throws IOException {
        Process driver = new ProcessBuilder("chromedriver", "--port=0")
                .redirectErrorStream(true)
                .start();
        BufferedReader output =
                new BufferedReader(new InputStreamReader(driver.getInputStream(), StandardCharsets.UTF_8));
        Browser browser = new Browser(driver, "http://127.0.0.1:" + port(output));
        Thread reader = new Thread(() -> drain(output), "chromedriver-output");
        reader.setDaemon(true);
        reader.start();
        browser.session = browser.newSession(directory.resolve("browser"));
        return browser;
    }

    /** Discards the driver's output, because a full pipe would block it. */
    private static void drain(BufferedReader output) {
        try {
            while (output.readLine() != null) {}
        } catch (IOException ended) {
            return; // The driver has exited.
        }
    }

    private static String port(BufferedReader output) throws IOException {
        for (String line = output.readLine(); line != null; line = output.readLine()) {
            Matcher port = PORT.matcher(line);
            if (port.find()) {
                return port.group(1);
            }
        }
        throw new IOException("chromedriver ended without a port");
    }

    private String newSession(Path profile) throws IOException {
        String answer = post("/session", json -> {
            json.writeObjectPropertyStart("capabilities");
            json.writeObjectPropertyStart("alwaysMatch");
            json.writeBooleanProperty("acceptInsecureCerts", true);
            json.writeObjectPropertyStart("timeouts");
            json.writeNumberProperty("script", LIMIT.toMillis());
            json.writeEndObject();
            json.writeObjectPropertyStart("goog:chromeOptions");
            json.writeArrayPropertyStart("args");
            for (String each : SWITCHES) {
                json.writeString(each);
            }
            json.writeString("--user-data-dir=" + profile);
            json.writeEndArray();
            json.writeEndObject();
            json.writeEndObject();
            json.writeEndObject();
        });
        return "/session/" + field(answer, "sessionId");
    }

    public void open(String url) throws IOException {
        post(session + "/url", json -> json.writeStringProperty("url", url));
    }

    /** Runs an asynchronous script and returns the string that it passes to its last argument, a callback. */
    public String call(String script, String... arguments) throws IOException {
        String answer = post(session + "/execute/async", json -> {
            json.writeStringProperty("script", script);
            json.writeArrayPropertyStart("args");
            for (String argument : arguments) {
                json.writeString(argument);
            }
            json.writeEndArray();
        });
        return field(answer, "value");
    }

    private String post(String path, Json.Members body) throws IOException {
        return send(HttpRequest.newBuilder(URI.create(base + path))
                .timeout(LIMIT)
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(Json.object(body)))
                .build());
    }

    private String send(HttpRequest request) throws IOException {
        try {
            HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
            if (response.statusCode() != 200) {
                throw new IOException("chromedriver: " + response.statusCode() + " " + response.body());
            }
            return response.body();
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            throw new IOException(stopping);
        }
    }

    /** Returns the first string field with this name, at any depth. */
    private static String field(String text, String name) throws IOException {
        try (JsonParser json = Json.parser(text)) {
            for (JsonToken token = json.nextToken(); token != null; token = json.nextToken()) {
                if (token == JsonToken.VALUE_STRING && name.equals(json.currentName())) {
                    return json.getString();
                }
            }
        }
        throw new IOException("no " + name + " in " + text);
    }

    @Override
    public void close() throws Exception {
        try {
            send(HttpRequest.newBuilder(URI.create(base + session))
                    .timeout(LIMIT)
                    .DELETE()
                    .build());
        } finally {
            driver.destroy();
            if (!driver.waitFor(15, TimeUnit.SECONDS)) {
                driver.destroyForcibly();
            }
        }
    }
}

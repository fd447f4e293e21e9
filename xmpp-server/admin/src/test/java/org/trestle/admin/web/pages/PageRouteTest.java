package org.trestle.admin.web.pages;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.operations.web.TestHttpServer;
import org.trestle.protocol.json.Json;
import org.trestle.runtime.console.CommandCatalog;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.testing.Repository;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/** Tests how the page files are served, and checks rules for their content. */
@Tag("slow")
@Tag("selection")
final class PageRouteTest {
    private static final Path FILES = Repository.file("xmpp-server/admin/src/main/resources/web");
    /** The size limit of a page in bytes, including everything that it may load. */
    private static final int BUDGET = 200_000;

    private static final Pattern PLACE = Pattern.compile("\\{\\w+}");
    private static final Pattern TEXT_KEY = Pattern.compile("\\bt\\((?:[^()'`]*\\? )?'([^']+)'(?: : '([^']+)')?");

    private static final Pattern NEEDED = Pattern.compile("(?:href|src)=\"(/[^\"]+)\"|from '(\\.[^']+)'");

    private static final PageRoute PAGES = new PageRoute(
            new PageFiles(),
            CommandCatalog.of(List.of(ConsoleCommand.change(
                    "xmpp fly", "<where>", "lets it <b>fly</b>", request -> Confirmation.of("up")))),
            new BrowserFailoverHosts(() -> List.of("xmpp2.example.com", "2001:db8::3"), List::of));
    private static TestHttpServer listener;

    @BeforeAll
    static void open() throws Exception {
        listener = new TestHttpServer(PAGES);
    }

    @AfterAll
    static void close() {
        listener.close();
    }

    private static String head(HttpResponse<?> answer, String name) {
        return answer.headers().firstValue(name).orElse("");
    }

    @Test
    void eachFileHasItsTypeAndMayLoadNothingFromElsewhere() throws Exception {
        assertTrue(PAGES.paths().containsAll(List.of("/", "/relay-check", "/admin/main.js", "/shared/base.css")));
        for (String path : PAGES.paths()) {
            HttpResponse<String> answer = listener.get(path);
            assertEquals(200, answer.statusCode(), path);
            String type = path.endsWith(".js")
                    ? "text/javascript; charset=utf-8"
                    : path.endsWith(".css")
                            ? "text/css; charset=utf-8"
                            : path.endsWith(".json")
                                    ? "application/json"
                                    : path.endsWith(".svg") ? "image/svg+xml" : "text/html; charset=utf-8";
            assertEquals(type, head(answer, "content-type"), path);
            String policy = head(answer, "content-security-policy");
            assertTrue(policy.startsWith("default-src 'none'; script-src 'self'; style-src 'self';"), policy);
            assertFalse(policy.contains("unsafe"), policy);
            assertEquals("nosniff", head(answer, "x-content-type-options"));
        }
    }

    @Test
    void unchangedFileReturnsNotModified() throws Exception {
        HttpResponse<String> first = listener.get("/admin/main.js");
        HttpResponse<String> again =
                listener.get("/admin/main.js", "If-None-Match", "\"other\", " + head(first, "etag"));
        assertEquals(304, again.statusCode());
        assertEquals("", again.body());
        assertEquals(
                200,
                listener.get("/admin/main.js", "If-None-Match", "\"other\"").statusCode());
    }

    @Test
    void compressesWhenGzipIsAccepted() throws Exception {
        String plain = listener.get("/shared/base.css").body();
        String packed =
                listener.sendRaw("GET /shared/base.css HTTP/1.1\r\nHost: localhost\r\nAccept-Encoding: br, gzip\r\n"
                        + "Connection: close\r\n\r\n");
        int body = packed.indexOf("\r\n\r\n") + 4;
        assertTrue(packed.substring(0, body).toLowerCase(java.util.Locale.ROOT).contains("content-encoding: gzip"));
        try (GZIPInputStream unpacked = new GZIPInputStream(
                new ByteArrayInputStream(packed.substring(body).getBytes(StandardCharsets.ISO_8859_1)))) {
            assertEquals(plain, new String(unpacked.readAllBytes(), StandardCharsets.UTF_8));
        }
        assertEquals("", head(listener.get("/shared/base.css", "Accept-Encoding", "gzip;q=0"), "content-encoding"));
    }

    @Test
    void nothingButThePagesIsServed() throws Exception {
        for (String path :
                List.of("/index.html", "/admin/", "/admin", "/reference.conf", "/web/index.html", "/admin//main.js")) {
            assertEquals(404, listener.get(path).statusCode(), path);
        }
        for (String path :
                List.of("/admin/../../reference.conf", "/%2e%2e/reference.conf", "/admin/..%2f..%2freference.conf")) {
            String answer =
                    listener.sendRaw("GET " + path + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
            assertTrue(answer.startsWith("HTTP/1.1 400 "), answer);
        }
        assertEquals("GET, HEAD", head(listener.post("/", ""), "allow"));
        assertEquals("", listener.request("HEAD", "/", "").body());
    }

    @Test
    void thePagesKnowAllCommands() throws Exception {
        String commands = listener.get("/commands.json").body();
        assertTrue(commands.contains("\"words\":\"xmpp fly\",\"summary\":\"lets it <b>fly</b>\""), commands);
    }

    @ParameterizedTest
    @ValueSource(strings = {"admin", "admin/manage", "guest", "spaces", "invite", "devices"})
    void allLanguagesHaveSameKeysAndPlaceholders(String audience) throws Exception {
        Map<String, String> english = texts(audience, "en");
        for (String language : List.of("fr", "zh-Hant", "ar")) {
            Map<String, String> others = texts(audience, language);
            assertEquals(english.keySet(), others.keySet(), language);
            others.forEach((key, text) -> {
                assertFalse(text.isBlank(), language + " " + key);
                assertEquals(places(english.getOrDefault(key, "")), places(text), language + " " + key);
            });
        }
        if (audience.equals("admin/manage")) {
            // These pages add their texts to those of all admin pages, and must not replace any.
            texts("admin", "en").forEach((key, text) -> assertEquals(null, english.put(key, text), key));
        }
        // These pages also load the texts of another one.
        if (audience.equals("devices")) {
            english.putAll(texts("spaces", "en"));
        }
        Set<String> missing = new TreeSet<>();
        for (Path script : scripts(audience, "shared")) {
            if (audience.equals("admin") && script.startsWith(FILES.resolve("admin/manage"))) {
                continue;
            }
            Matcher output = TEXT_KEY.matcher(Files.readString(script));
            while (output.find()) {
                Stream.of(output.group(1), output.group(2) == null ? output.group(1) : output.group(2))
                        .filter(key -> !english.containsKey(key))
                        .forEach(missing::add);
            }
        }
        assertEquals(Set.of(), missing);
    }

    private static Set<String> places(String text) {
        return PLACE.matcher(text).results().map(found -> found.group()).collect(Collectors.toSet());
    }

    private static Map<String, String> texts(String audience, String language) throws IOException {
        Map<String, String> texts = new TreeMap<>();
        try (JsonParser json =
                Json.parser(Files.readAllBytes(FILES.resolve(audience + "/texts/" + language + ".json")))) {
            for (JsonToken token = json.nextToken(); token != null; token = json.nextToken()) {
                if (token == JsonToken.VALUE_STRING) {
                    assertEquals(null, texts.put(json.currentName(), json.getString()), "twice in " + language);
                }
            }
        }
        return texts;
    }

    private static List<Path> scripts(String... directories) throws IOException {
        try (Stream<Path> all = Files.walk(FILES)) {
            return all.filter(file -> file.toString().endsWith(".js"))
                    .filter(file -> Stream.of(directories).map(FILES::resolve).anyMatch(file::startsWith))
                    .toList();
        }
    }

    /** A server for guests must be able to omit the administrators' files. */
    @Test
    void guestScriptsDoNotReferToAdminFiles() throws Exception {
        for (Path script : scripts("guest", "spaces", "invite", "devices", "shared")) {
            assertFalse(Files.readString(script).contains("/admin/"), script.toString());
        }
        assertFalse(listener.get("/join").body().contains("/admin/"));
    }

    /** This lets a call fail over to another node. */
    @Test
    void callPageMayConnectToOtherNodes() throws Exception {
        String port = listener.address().substring(listener.address().lastIndexOf(':'));
        for (String path : List.of("/join", "/join/1000", "/join/%3Cb%3E")) {
            HttpResponse<String> answer = listener.get(path);
            assertEquals(200, answer.statusCode(), path);
            assertTrue(
                    head(answer, "content-security-policy")
                            .contains("; connect-src 'self' ws://xmpp2.example.com" + port + " ws://[2001:db8::3]"
                                    + port + "; "),
                    head(answer, "content-security-policy"));
        }
        assertTrue(head(listener.get("/"), "content-security-policy").contains("; connect-src 'self'; "));
        assertEquals(404, listener.get("/join/1000/2").statusCode());
    }

    /** User input must never be interpreted as markup. */
    @Test
    void noScriptParsesHtml() throws Exception {
        for (Path script : scripts("admin", "guest", "spaces", "invite", "devices", "shared")) {
            String text = Files.readString(script);
            if (script.endsWith("xmpp.js")) {
                // Stanzas are parsed as separate XML documents, no part of which is inserted into the page.
                text = text.replace("new DOMParser().parseFromString(text, 'text/xml')", "");
            }
            for (String way :
                    List.of("innerHTML", "outerHTML", "insertAdjacentHTML", "document.write", "DOMParser", "eval(")) {
                assertFalse(text.contains(way), script + " uses " + way);
            }
        }
    }

    @Test
    void aPageCostsLessThanItsBudget() throws Exception {
        for (String page : PAGES.paths()) {
            if (page.contains(".")) {
                continue;
            }
            int all = 0;
            for (String path : loaded(page)) {
                all += Integer.parseInt(head(listener.get(path), "content-length"));
            }
            assertTrue(all > 20_000 && all < BUDGET, page + " loads " + all + " bytes, uncompressed");
        }
    }

    /** Returns the page, its transitive dependencies, and the texts of two languages. */
    private static Set<String> loaded(String page) throws Exception {
        String texts = page.equals("/join")
                ? "/guest/texts/"
                : List.of("/spaces", "/invite", "/devices").contains(page) ? page + "/texts/" : "/admin/texts/";
        Set<String> loaded = new TreeSet<>(List.of(texts + "en.json", texts + "ar.json"));
        Deque<String> next = new ArrayDeque<>(List.of(page));
        while (!next.isEmpty()) {
            String path = next.remove();
            if (loaded.add(path)) {
                NEEDED.matcher(listener.get(path).body())
                        .results()
                        .map(found -> found.group(1) == null
                                ? URI.create(path).resolve(found.group(2)).toString()
                                : found.group(1))
                        .forEach(next::add);
            }
        }
        return loaded;
    }
}

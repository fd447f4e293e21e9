package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.StringReader;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import javax.xml.xpath.XPathFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.admin.alarm.AlarmCollector;
import org.trestle.admin.web.api.WebCommandExecutor;
import org.trestle.admin.web.login.TestAdminAccounts;
import org.trestle.auth.accounts.Operator;
import org.trestle.feature.apiv1.ApiV1Route;
import org.trestle.feature.calls.BridgeReports;
import org.trestle.feature.calls.admin.MeetingSpaceAndCallStores;
import org.trestle.feature.calls.live.LiveCall;
import org.trestle.feature.turn.external.ExternalTurnServerStore;
import org.trestle.operations.web.TestHttpServer;
import org.trestle.xmpp.policy.ClusterWideSetting;
import org.xml.sax.InputSource;

/** Tests {@code coSpaces}, {@code calls} and {@code webBridges}, and the error format of {@code /api/v1}. */
@Timeout(120)
@Tag("slow")
final class ApiV1SpacesTest {
    private static final String SPACES = "/api/v1/coSpaces";
    private static final String CALLS = "/api/v1/calls";
    private static final String WEB_BRIDGES = "/api/v1/webBridges";

    private final WebCommandExecutor executor = new WebCommandExecutor(2);
    private FakeNode node;
    private MeetingSpaceAndCallStores services;
    private TestAdminAccounts accounts;
    private TestHttpServer server;
    private String credentials = "admin:top-secret";

    @BeforeEach
    void open(@TempDir Path data) throws Exception {
        node = new FakeNode(data);
        services = MeetingSpaceAndCallStores.of(
                node.cluster(), () -> Instant.EPOCH, new SecureRandom(), () -> "https://xmpp1.example.com:8443");
        accounts = new TestAdminAccounts();
        ApiV1Route.Parts parts = new ApiV1Route.Parts(
                node.cluster(),
                node.settings(),
                node.callBridges(),
                new ExternalTurnServerStore(node.cluster().tables()),
                new AlarmCollector(node.alarms, node.cluster()),
                services,
                FakeCalls.control(services),
                () -> Instant.EPOCH);
        server = new TestHttpServer(new ApiV1Route(parts, accounts.administrators, executor));
    }

    @AfterEach
    void close() {
        server.close();
        executor.close();
        accounts.close();
    }

    private HttpResponse<String> send(String method, String target, String form) throws Exception {
        return server.request(method, target, form, "Authorization", TestAdminAccounts.basic(credentials));
    }

    private HttpResponse<String> succeed(String method, String target, String form) throws Exception {
        HttpResponse<String> response = send(method, target, form);
        assertEquals(200, response.statusCode(), response.body());
        return response;
    }

    private String create(String collection, String form) throws Exception {
        return succeed("POST", collection, form)
                .headers()
                .firstValue("location")
                .orElseThrow();
    }

    private String read(String target, String xpath) throws Exception {
        return select(succeed("GET", target, ""), xpath);
    }

    private static String select(HttpResponse<String> response, String xpath) throws Exception {
        return XPathFactory.newDefaultInstance()
                .newXPath()
                .evaluate(xpath, new InputSource(new StringReader(response.body())));
    }

    /** Returns the status, the name of the error element and the parameter that it names, if any. */
    private static String failure(HttpResponse<String> response) throws Exception {
        assertFalse(select(response, "/failureDetails/description").isEmpty(), response.body());
        return (response.statusCode() + " " + select(response, "concat(name(/*/*[1]), ' ', /*/*[1]/@parameter)"))
                .strip();
    }

    private static String id(String location) {
        return location.substring(location.lastIndexOf('/') + 1);
    }

    private void connectBridge() {
        node.connected("cb1.example.com");
        services.calls().hosts().register(BridgeReports.host("cb1.example.com", "1", "node", "mesh", 6));
    }

    @Test
    void createsChangesAndDeletesASpace() throws Exception {
        String name = "R&D <b>\"Zürich\"</b>";
        String space = create(
                SPACES,
                "name=" + URLEncoder.encode(name, StandardCharsets.UTF_8)
                        + "&uri=rd&requireCallId=True&passcode=2468&tenant=&cdrTag=tag&defaultLayout=allEqual");
        assertEquals(name, read(space, "/coSpace/name"));
        assertEquals(
                "rd 2468 true tag allEqual",
                read(
                        space,
                        "concat(//uri, ' ', //passcode, ' ', //nonMemberAccess, ' ', //cdrTag, ' ', //defaultLayout)"));
        assertEquals(
                id(space),
                Objects.requireNonNull(services.spaces().findByCallId(read(space, "//callId")))
                        .id());

        String secret = read(space, "//secret");
        succeed("PUT", space, "passcode=&nonMemberAccess=false");
        assertEquals(
                "0 false " + secret, read(space, "concat(count(//passcode), ' ', //nonMemberAccess, ' ', //secret)"));
        succeed("PUT", space, "regenerateSecret=true");
        assertNotEquals(secret, read(space, "//secret"));

        succeed("DELETE", space, "");
        for (String method : List.of("GET", "PUT", "DELETE")) {
            assertEquals("404 coSpaceDoesNotExist", failure(send(method, space, "")));
        }
    }

    @Test
    void refusesInvalidFieldsAndChangesNothing() throws Exception {
        String space = create(SPACES, "uri=board&callId=1234");
        String before = succeed("GET", space, "").body();
        assertEquals("400 duplicateCoSpaceUri", failure(send("POST", SPACES, "secondaryUri=Board")));
        assertEquals("400 duplicateCoSpaceId", failure(send("POST", SPACES, "callId=1234")));
        assertEquals("400 parameterError regenerateSecret", failure(send("POST", SPACES, "regenerateSecret=true")));
        assertEquals("400 parameterError name", failure(send("POST", SPACES + "?name=Board", "")));
        for (String field : List.of(
                "tenant=t",
                "callLegProfile=p",
                "nmae=x",
                "uri=a%40b",
                "requireCallId=yes",
                "nonMemberAccess=1",
                "ownerJid=nobody%40example.com",
                "passcode=1%002",
                "regenerateSecret=true&secret=abcdefgh")) {
            assertEquals(
                    "400 parameterError " + field.substring(0, field.indexOf('=')),
                    failure(send("PUT", space, "name=Changed&" + field)));
        }
        assertEquals(before, succeed("GET", space, "").body());
        assertEquals("1", read(SPACES, "/coSpaces/@total"));
    }

    @Test
    void pagesAndFiltersSpaces() throws Exception {
        for (int i = 0; i < 12; i++) {
            create(SPACES, "name=Team&passcode=97531&uri=" + (i < 4 ? "sales." : "other.") + i);
        }
        Set<String> listed = new HashSet<>();
        for (int offset = 0; offset < 12; offset++) {
            listed.add(read(SPACES + "?limit=1&offset=" + offset, "//coSpace/@id"));
        }
        assertEquals(12, listed.size());
        assertEquals("4 1", read("/api/v1/cospaces/?filter=SALES&offset=3", "concat(/*/@total, ' ', count(/*/*))"));
        assertEquals("0", read(SPACES + "?filter=97531", "/*/@total"));
        assertEquals("0", read(SPACES + "?tenantFilter=t", "/*/@total"));
    }

    @Test
    void onlyANewClusterHasThePageSizesOfCiscoMeetingServer() throws Exception {
        for (int i = 0; i < 21; i++) {
            create(SPACES, "");
        }
        ClusterWideSetting.DOMAIN.set(node.cluster().tables(), "earlier.example.com");
        ClusterWideSetting.CISCO_PAGE_SIZES.set(node.cluster().tables(), null);
        node.settings().domain("example.com");
        assertEquals("21", read(SPACES, "count(/*/*)"));

        ClusterWideSetting.DOMAIN.set(node.cluster().tables(), null);
        node.settings().domain("example.com");
        assertEquals("21 20", read(SPACES + "?limit=100", "concat(/*/@total, ' ', count(/*/*))"));
        assertEquals("1", read(SPACES + "?offset=20&limit=", "count(/*/*)"));
    }

    @Test
    void toleratesSloppyRequestsButIgnoresNoFilter() throws Exception {
        connectBridge();
        String space = id(create("//API/v1//cospaces/", "NAME=Board&callid=1234&Tenant="));
        create(CALLS, "cospace=" + space);
        create(CALLS, "cospace=" + id(create(SPACES, "")));

        assertEquals("1 Board", read(CALLS + "?coSpacefilter=" + space + "&_=17", "concat(/*/@total, ' ', //name)"));
        assertEquals("1", read(SPACES + "?Filter=1234", "/*/@total"));
        assertEquals("0", read("/api/v1/turnServers?TENANTFILTER=t", "/*/@total"));
        for (String filter : List.of("usageFilter", "name", "callId")) {
            assertEquals("400 parameterError " + filter, failure(send("GET", SPACES + "?" + filter + "=x", "")));
        }
        assertEquals("400 parameterError filter", failure(send("GET", SPACES + "?filter=a&FILTER=b", "")));
        assertEquals("400 parameterError name", failure(send("POST", SPACES, "name=a&Name=b")));
        assertEquals(
                200,
                server.get(
                                CALLS,
                                "Authorization",
                                TestAdminAccounts.basic(credentials).replace(" ", ""))
                        .statusCode());
    }

    @Test
    void listsMutesAndRemovesParticipants() throws Exception {
        connectBridge();
        String space = id(create(SPACES, "name=Board"));
        String call = create(CALLS, "coSpace=" + space);
        List<LiveCall.Member> members = Stream.of("alice", "bob", "carol")
                .map(name -> new LiveCall.Member(
                        name + "@example.com", name, false, new LiveCall.Connection(name, Instant.EPOCH, true, false)))
                .toList();
        services.calls()
                .update(
                        Objects.requireNonNull(services.calls().inSpace(space)),
                        live -> live.withMembers(members, Instant.EPOCH.minusSeconds(7)));

        assertEquals("3 true", read("/api/v1/system/status", "concat(/status/callLegsActive, ' ', /status/activated)"));
        assertEquals("3", read(call + "/callLegs", "/callLegs/@total"));
        String bob = read("/api/v1/participants?filter=BOB", "/participants[@total=1]/participant/@id");
        String leg = "/api/v1/callLegs/" + read("/api/v1/participants/" + bob + "/callLegs", "//callLeg/@id");
        assertEquals(id(leg), read("/api/v1/callLegs?participantFilter=" + bob, "/*[@total=1]/callLeg/@id"));
        assertEquals(
                "bob@example.com false true 7",
                read(leg, "concat(//remoteParty, ' ', //rxAudioMute, ' ', //rxVideoMute, ' ', //durationSeconds)"));

        succeed("PUT", leg, "rxAudioMute=true");
        assertEquals("true", read(leg, "//rxAudioMute"));
        assertEquals("400 parameterError rxAudioMute", failure(send("PUT", leg, "rxAudioMute=false")));
        assertEquals("400 parameterError txAudioMute", failure(send("PUT", leg, "txAudioMute=true")));
        assertEquals(
                "400 parameterError filterIds",
                failure(send("PUT", call + "/participants/*?filterIds=" + bob, "rxAudioMute=true")));
        succeed("PUT", call + "/participants/*", "rxAudioMute=on");
        assertTrue(services.calls().list().get(0).members().stream()
                .noneMatch(member -> member.connection().audio()));

        succeed("DELETE", leg, "");
        assertEquals("404 callLegDoesNotExist", failure(send("GET", leg, "")));
        assertEquals("404 participantDoesNotExist", failure(send("DELETE", "/api/v1/participants/" + bob, "")));
        assertEquals("2", read(call + "/participants", "/*/@total"));
    }

    @Test
    void managesAccessMethodsAndMembers() throws Exception {
        String space = create(SPACES, "name=Board&callId=1000");
        String method = create(space + "/accessMethods", "name=Press&callId=2000&passcode=hidden1&scope=Private");
        assertEquals("400 duplicateCoSpaceId", failure(send("POST", space + "/accessMethods", "callId=1000")));
        assertEquals("400 duplicateCoSpaceId", failure(send("POST", SPACES, "callId=2000")));
        assertEquals("400 parameterError callLegProfile", failure(send("PUT", method, "callLegProfile=host")));
        succeed("PUT", method, "callId=2001");
        succeed("PUT", space, "name=Directors");
        assertEquals("2001 hidden1 private", read(method, "concat(//callId, ' ', //passcode, ' ', //scope)"));
        create(SPACES, "callId=2000");

        node.settings().domain("example.com");
        node.accounts()
                .add("alice@example.com", "top-secret", false)
                .toCompletableFuture()
                .join();
        String member = create(space + "/coSpaceUsers", "userJid=Alice%40example.com&canDestroy=false");
        assertEquals(member, create(space + "/coSpaceUsers", "userJid=alice%40example.com"));
        assertEquals("alice@example.com", read(space + "/coSpaceUsers", "/*[@total=1]//userJid"));
        assertEquals("400 parameterError userJid", failure(send("POST", space + "/coSpaceUsers", "userJid=nobody")));
        assertEquals(
                "400 parameterError canDestroy",
                failure(send("POST", space + "/coSpaceUsers", "userJid=alice%40example.com&canDestroy=true")));
        succeed("DELETE", member, "");
        assertEquals("404 coSpaceUserDoesNotExist", failure(send("GET", member, "")));

        accounts.operator("auditor", Operator.Role.AUDIT);
        credentials = "auditor:top-secret";
        assertEquals("1 0", read(space + "/accessMethods", "concat(/*/@total, ' ', count(//passcode|//secret))"));
        credentials = "admin:top-secret";
        succeed("DELETE", method, "");
        assertEquals("404 accessMethodDoesNotExist", failure(send("GET", method, "")));
        create(SPACES, "callId=2001");
    }

    @Test
    void auditAccountsSeeNoSecretsAndChangeNothing() throws Exception {
        String space = create(SPACES, "name=Board&passcode=hidden1&secret=hidden-secret");
        accounts.operator("auditor", Operator.Role.AUDIT);
        accounts.operator("script", Operator.Role.API);
        credentials = "script:top-secret";
        assertEquals("hidden1", read(space, "//passcode"));
        credentials = "auditor:top-secret";
        for (String target : List.of(SPACES, space)) {
            String body = succeed("GET", target, "").body();
            assertTrue(body.contains("Board") && !body.contains("hidden"), body);
        }
        assertEquals("403 invalidOperation", failure(send("PUT", space, "passcode=1")));
    }

    @Test
    void startsLocksAndEndsACall() throws Exception {
        String space = id(create(SPACES, "name=Board"));
        assertEquals("400 parameterError coSpace", failure(send("POST", CALLS, "")));
        assertEquals("400 coSpaceDoesNotExist", failure(send("POST", CALLS, "coSpace=unknown")));
        assertEquals("503 invalidOperation", failure(send("POST", CALLS, "coSpace=" + space)));
        connectBridge();
        String call = create(CALLS, "coSpace=" + space);
        assertEquals(call, create(CALLS, "coSpace=" + space));
        String other = create(CALLS, "locked=true&coSpace=" + id(create(SPACES, "")));
        assertEquals("true", read(other, "/call/locked"));
        assertEquals("2", read(CALLS, "/calls/@total"));
        assertEquals(
                "1 Board " + space,
                read(CALLS + "?coSpaceFilter=" + space, "concat(/*/@total, ' ', //name, ' ', //coSpace)"));

        LiveCall.Member alice = BridgeReports.member("alice@example.com", "Alice", false);
        LiveCall.Member bob = BridgeReports.member("bob@example.com", "Bob", false);
        services.calls()
                .update(
                        Objects.requireNonNull(services.calls().inSpace(space)),
                        live -> live.withMembers(List.of(alice, bob), Instant.EPOCH)
                                .withMembers(List.of(bob), Instant.EPOCH));
        assertEquals(
                "1 2 1 false",
                read(call, "concat(//numCallLegs, ' ', //maxCallLegs, ' ', //numParticipantsLocal, ' ', //locked)"));
        assertEquals("400 parameterError locked", failure(send("PUT", call, "locked=maybe")));
        assertEquals("400 parameterError recording", failure(send("PUT", call, "recording=true")));
        succeed("PUT", call, "locked=true");
        assertEquals("true", read(call, "/call/locked"));
        succeed("DELETE", call, "");
        assertEquals("404 callDoesNotExist", failure(send("GET", call, "")));
    }

    @Test
    void theOnlyWebBridgeHoldsTheGuestPolicy() throws Exception {
        String bridge = WEB_BRIDGES + "/" + read(WEB_BRIDGES, "/webBridges[@total=1]/webBridge/@id");
        assertEquals("https://xmpp1.example.com:8443", read(bridge, "/webBridge/url"));
        assertEquals(bridge, create(WEB_BRIDGES, "url=https://join.example.com"));
        succeed("PUT", bridge, "idEntryMode=disabled&showSignIn=false");
        assertFalse(services.policy().get().allowsIdEntry());
        assertEquals(
                "https://join.example.com false true",
                read(bridge, "concat(//url, ' ', //showSignIn, ' ', //allowWeblinkAccess)"));
        assertEquals("400 parameterError url", failure(send("PUT", bridge, "url=javascript:alert(1)")));
        assertEquals("400 parameterError signIn", failure(send("PUT", bridge, "signIn=true")));
        assertEquals("404 webBridgeDoesNotExist", failure(send("GET", WEB_BRIDGES + "/other", "")));
        assertEquals("405 invalidOperation", failure(send("DELETE", bridge, "")));
        assertEquals("connectionFailure", read(bridge + "/status", "/webBridge/status"));
        connectBridge();
        assertEquals("success", read(bridge + "/status", "/webBridge/status"));
    }

    @Test
    void malformedRequestsGetFailureDetails() throws Exception {
        for (String path : List.of("/api/v1", "/api/v1/", "/api/v1//", SPACES + "/id/messages", "/api/v1/system")) {
            assertEquals("404 unrecognizedObject", failure(send("GET", path, "")), path);
        }
        String undecodable = server.sendRaw("GET " + SPACES + "/%zz HTTP/1.1\r\nHost: localhost\r\n\r\n");
        assertTrue(undecodable.startsWith("HTTP/1.1 400") && undecodable.contains("<failureDetails>"), undecodable);
        HttpResponse<String> wrongMethod = send("PATCH", SPACES, "");
        assertEquals("405 invalidOperation", failure(wrongMethod));
        assertEquals(List.of("GET, POST"), wrongMethod.headers().allValues("allow"));
        assertEquals("400 invalidOperation", failure(send("POST", SPACES, "name=%")));
        HttpResponse<String> json = send("POST", SPACES, "{\"name\":1}");
        assertEquals("400 invalidOperation", failure(json));
        assertTrue(json.body().contains("does not accept JSON"), json.body());
        assertTrue(failure(send("POST", SPACES, "%EF%BF%BF=1")).startsWith("400 parameterError"));
    }

    @Test
    void failedAuthenticationGetsFailureDetails() throws Exception {
        HttpResponse<String> anonymous = server.get(SPACES);
        assertEquals("401 invalidOperation", failure(anonymous));
        assertTrue(
                anonymous.headers().firstValue("www-authenticate").orElseThrow().startsWith("Basic "));
        assertEquals("401 invalidOperation", failure(server.get(SPACES, "Authorization", "Bearer token")));
        credentials = "alice:top-secret";
        assertEquals("403 invalidOperation", failure(send("GET", SPACES, "")));
        credentials = "admin:wrong";
        assertEquals("401 invalidOperation", failure(send("GET", SPACES, "")));
    }
}

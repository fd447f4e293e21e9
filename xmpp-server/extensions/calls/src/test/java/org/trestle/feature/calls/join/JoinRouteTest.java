package org.trestle.feature.calls.join;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.awt.image.BufferedImage;
import java.io.ByteArrayOutputStream;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.imageio.ImageIO;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.admin.web.pages.BrowserFailoverHosts;
import org.trestle.auth.accounts.DeletedAccountTombstones;
import org.trestle.auth.accounts.ReplicatedAccountStore;
import org.trestle.auth.accounts.ServedDomains;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.MemberView;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.TestStatus;
import org.trestle.cluster.sim.LocalTables;
import org.trestle.feature.calls.SpaceFixture;
import org.trestle.feature.calls.space.JoinPageImage;
import org.trestle.feature.calls.space.JoinPageImageStore;
import org.trestle.feature.calls.space.MeetingSpace;
import org.trestle.feature.calls.space.MeetingSpaceField;
import org.trestle.operations.sessions.FakeNodeRpc;
import org.trestle.operations.web.TestHttpServer;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.server.ManualTimers;

/** Uses two nodes with one call bridge each. The guest connects to the first node, and the call is on the second. */
@Timeout(60)
@Tag("slow")
@Tag("selection")
final class JoinRouteTest {
    private static final NodeId FIRST = new NodeId("0000000000000001");
    private static final NodeId SECOND = new NodeId("0000000000000002");
    private static final Instant NOW = Instant.parse("2026-11-21T15:30:00Z");
    private static final Pattern USER = Pattern.compile("\"user\":\"(guest\\d{12}@example\\.com)\"");

    private final KeyDerivation derivation = new KeyDerivation(new SecureRandom(), 2, 64);
    private final LocalTables accountTables = new LocalTables();
    private final ReplicatedAccountStore accounts = new ReplicatedAccountStore(
            accountTables, derivation, () -> NOW, ServedDomains.ANY, new DeletedAccountTombstones(accountTables));
    private final AtomicLong nanos = new AtomicLong();
    private final List<Element> asked = new CopyOnWriteArrayList<>();
    private final FakeNodeRpc second = new FakeNodeRpc(Map.of());
    private Function<Element, Iq> host = this::planning;
    private final SpaceFixture spaces = new SpaceFixture();
    private TestHttpServer listener;

    private static CallLocator.LocalBridges bridge(String domain, Function<Iq, Iq> answer) {
        return new CallLocator.LocalBridges(
                () -> List.of(DomainJid.of(domain)),
                (component, content) -> CompletableFuture.completedFuture(
                        answer.apply(Iq.of(Iq.Type.SET, DomainJid.of("example.com"), component, "1", content))),
                bridge -> false);
    }

    @BeforeEach
    void open() throws Exception {
        new CallLocator(
                second,
                JoinRouteTest::members,
                bridge("cb2.example.com", request -> {
                    Element join = request.children().get(0);
                    asked.add(join);
                    return host.apply(join);
                }),
                bridge -> "example.com");
        CallLocator search = new CallLocator(
                new FakeNodeRpc(Map.of(SECOND, second)),
                JoinRouteTest::members,
                bridge("cb1.example.com", request -> refused(Condition.SERVICE_UNAVAILABLE)),
                bridge -> "example.com");
        listener = new TestHttpServer(new JoinRoute(
                search,
                new BridgeChooser(spaces, () -> true, bridge -> false, new ManualTimers()),
                spaces.admission,
                new JoinPageSettings(spaces.tables(), () -> "https://edge.example.com"),
                () -> "example.com",
                accounts,
                new BrowserFailoverHosts(() -> List.of("xmpp2.example.com"), List::of),
                () -> NOW,
                nanos::get));
    }

    @AfterEach
    void close() {
        listener.close();
        derivation.close();
    }

    private static MemberView members() {
        NodeAddress address = new NodeAddress("192.0.2.1", 5290);
        return new MemberView(
                FIRST,
                List.of(FIRST, SECOND).stream()
                        .map(id -> TestStatus.peer(id, id.value(), address, address, true, true, Duration.ZERO))
                        .toList());
    }

    private static Iq refused(Condition condition) {
        return Iq.of(Iq.Type.ERROR, null, null, "1", StanzaError.of(condition).element());
    }

    private static Iq at(String jid) {
        return Iq.of(
                Iq.Type.RESULT,
                null,
                null,
                "1",
                Element.of("call", CallLookupRequest.NAMESPACE)
                        .attribute("jid", jid)
                        .attribute("name", "Planning <b>")
                        .build());
    }

    /** Simulates a bridge that hosts one call with a passcode. */
    private Iq planning(Element join) {
        if (!"88412207".equals(join.attribute("call"))) {
            return refused(Condition.ITEM_NOT_FOUND);
        }
        return "open".equals(join.attribute("passcode"))
                ? at("88412207@cb2.example.com")
                : refused(Condition.NOT_AUTHORIZED);
    }

    private HttpResponse<String> join(String call, String passcode) throws Exception {
        return listener.post("/api/join", "call=" + call + "&passcode=" + passcode);
    }

    @Test
    void aGuestGetsAnAccountWhereverTheCallIs() throws Exception {
        HttpResponse<String> answer = join("8841%202207", "open");
        assertEquals(200, answer.statusCode(), answer.body());
        assertTrue(answer.body().contains("\"call\":\"88412207@cb2.example.com\""), answer.body());
        assertTrue(answer.body().contains("\"name\":\"Planning <b>\""), answer.body());
        Matcher user = USER.matcher(answer.body());
        assertTrue(user.find(), answer.body());
        String port = listener.address().substring(listener.address().lastIndexOf(':'));
        assertTrue(answer.body().contains("\"others\":[\"xmpp2.example.com" + port + "\"]"), answer.body());
        assertEquals(user.group(1), asked.get(0).attribute("guest"));
        assertEquals(
                NOW.plus(JoinRoute.GUEST_LIFETIME),
                accounts.status(user.group(1)).expiry());
    }

    @Test
    void wrongGuessRevealsNothingAndCreatesNoAccount() throws Exception {
        String pattern =
                "\\{\"success\":false,\"case\":\"[2-9A-Z]{2}-[2-9A-Z]{4}\",\"cause\":\"call\",\"error\":\"[^\"]+\"}\n";
        for (HttpResponse<String> answer : List.of(join("88412207", ""), join("88412207", "x"), join("1", "open"))) {
            assertEquals(404, answer.statusCode());
            assertTrue(answer.body().matches(pattern), answer.body());
        }
        assertEquals(List.of(), accounts.listWithGuests());
        for (int i = 0; i < CallRates.WRONG_CALL_CREDENTIALS.limit().burst() - 3; i++) {
            assertEquals(404, join("88412207", "x" + i).statusCode());
        }
        int before = asked.size();
        assertEquals(429, join("88412207", "open").statusCode());
        assertEquals(before, asked.size());
        nanos.addAndGet(Duration.ofSeconds(30).toNanos());
        assertEquals(200, join("88412207", "open").statusCode());
    }

    private MeetingSpace addSpace() {
        return spaces.add(Map.of(
                MeetingSpaceField.CALL_ID,
                "1000",
                MeetingSpaceField.PASSCODE,
                "2468",
                MeetingSpaceField.SECRET,
                "link-secret"));
    }

    @Test
    void aSpaceIssuesATicketWithoutAskingTheBridges() throws Exception {
        MeetingSpace space = addSpace();
        assertEquals(503, join("1000", "2468").statusCode());
        spaces.connectHost("cb3");
        for (String form : List.of("call=1000&passcode=2468", "call=1000&secret=link-secret")) {
            HttpResponse<String> answer = listener.post("/api/join", form);
            assertTrue(answer.body().matches("(?s).*@cb3.example.com.*\"ticket\":\".+"), answer.body());
        }
        assertEquals(List.of(), asked);
        SpaceFixture.await(spaces.calls.start(space.id()).thenCompose(call -> spaces.calls.lock(call, true)));
        assertEquals(423, join("1000", "2468").statusCode());
        assertEquals(404, join("1000", "1357").statusCode());
        assertEquals(2, accounts.listWithGuests().size());
        assertEquals(200, join("88412207", "open").statusCode(), "a third-party bridge works beside the spaces");
    }

    /** A silent third-party bridge turns every refusal into status 503, which must not exempt guesses from the limit. */
    @Test
    void guessesAtSpacesAreLimitedEvenIfABridgeIsSilent() throws Exception {
        addSpace();
        spaces.connectHost("cb3");
        host = join -> refused(Condition.RECIPIENT_UNAVAILABLE);
        List<String> guesses = List.of("call=1000&passcode=1", "call=1000&secret=wrong", "call=1001");
        for (int i = 0; i < CallRates.WRONG_CALL_CREDENTIALS.limit().burst(); i++) {
            assertEquals(503, listener.post("/api/join", guesses.get(i % 3) + i).statusCode());
        }
        assertEquals(429, join("1000", "2468").statusCode());
    }

    @Test
    void outdatedLinksAndAnOldPasscodeStopNobodyAndAValidLinkPassesAGuesser() throws Exception {
        String secret = "kT3vXq9LmA7wZp2RbN8sYc";
        spaces.add(Map.of(MeetingSpaceField.CALL_ID, "2000", MeetingSpaceField.SECRET, secret));
        addSpace();
        spaces.connectHost("cb3");
        for (int i = 0; i < 60; i++) {
            assertEquals(404, join("1000", "old").statusCode());
            for (String path : List.of("/api/join/lookup", "/api/join")) {
                assertEquals(
                        404,
                        listener.post(path, "call=2000&secret=" + secret + i).statusCode());
            }
        }
        assertEquals(200, join("1000", "2468").statusCode());

        for (int i = 0; i < 20; i++) {
            assertEquals(i < 15 ? 404 : 429, join("1000", "guess" + i).statusCode());
        }
        assertEquals(429, join("1000", "2468").statusCode());
        assertEquals(
                429,
                listener.post("/api/join", "call=1000&secret=link-secret").statusCode(),
                "a short secret can be guessed");
        for (String guess : List.of("call=1000&passcode=2468", "call=88412207&passcode=open")) {
            assertEquals(
                    404,
                    listener.post("/api/join", guess + "&secret=" + secret).statusCode(),
                    "a link does not carry a guess past the limit");
        }
        for (String path : List.of("/api/join/lookup", "/api/join")) {
            assertEquals(200, listener.post(path, "call=2000&secret=" + secret).statusCode());
        }
    }

    @Test
    void aLookupNamesTheMeetingOnlyForAValidLinkAndCreatesNothing() throws Exception {
        spaces.add(Map.of(
                MeetingSpaceField.NAME,
                "Board",
                MeetingSpaceField.CALL_ID,
                "1000",
                MeetingSpaceField.SECRET,
                "link-secret"));
        for (int i = 0; i < 30; i++) {
            String answer = listener.post("/api/join/lookup", "call=1000&secret=link-secret")
                    .body();
            assertTrue(answer.contains("\"name\":\"Board\""), answer);
        }
        assertEquals(400, listener.post("/api/join/lookup", "call=1000").statusCode());
        for (int i = 0; i < CallRates.WRONG_CALL_CREDENTIALS.limit().burst(); i++) {
            assertEquals(
                    404,
                    listener.post("/api/join/lookup", "call=100" + i % 2 + "&secret=wrong" + i)
                            .statusCode());
        }
        assertEquals(429, join("1000", "").statusCode());
        assertEquals(List.of(), accounts.listWithGuests());
        assertEquals(List.of(), spaces.calls.list());
    }

    @Test
    void thePolicyNamesThePicturesWhichAreServedOnlyAsImages() throws Exception {
        assertTrue(listener.get("/api/join/policy")
                .body()
                .contains("\"origin\":\"https://edge.example.com\",\"spaces\":\"/spaces\",\"logo\":null"));
        assertEquals(404, listener.get("/api/join/logo").statusCode());
        JoinPageImageStore images = new JoinPageImageStore(spaces.tables());
        ByteArrayOutputStream png = new ByteArrayOutputStream();
        ImageIO.write(new BufferedImage(8, 8, BufferedImage.TYPE_INT_RGB), "png", png);
        for (byte[] refused : List.of(
                new byte[0],
                "<svg xmlns='http://www.w3.org/2000/svg'/>".getBytes(StandardCharsets.UTF_8),
                Arrays.copyOf(png.toByteArray(), 40),
                Arrays.copyOf(png.toByteArray(), (100 << 10) + 1))) {
            assertTrue(images.set(JoinPageImage.LOGO, refused)
                    .toCompletableFuture()
                    .isCompletedExceptionally());
        }
        SpaceFixture.await(images.set(JoinPageImage.LOGO, png.toByteArray()));

        Matcher url = Pattern.compile("\"logo\":\"([^\"]+)\"")
                .matcher(listener.get("/api/join/policy").body());
        assertTrue(url.find());
        HttpResponse<String> logo = listener.get(url.group(1));
        assertEquals(List.of("image/png"), logo.headers().allValues("content-type"));
        assertEquals(
                List.of("public, max-age=31536000, immutable"), logo.headers().allValues("cache-control"));
        assertEquals(new String(png.toByteArray(), StandardCharsets.UTF_8), logo.body());
    }

    @Test
    void oldInvitationsRedirectOnlyToTheJoinPage() throws Exception {
        Map<String, String> targets = Map.of(
                "?secret=a.b_c&id=1000", "/join/1000?secret=a.b_c",
                "?id=1000&secret=a%0D%0Ab", "/join/1000",
                "?id=%2F%2Fexample.org", "/join",
                "?id=..", "/join",
                "", "/join");
        for (Map.Entry<String, String> target : targets.entrySet()) {
            assertEquals(
                    List.of(target.getValue()),
                    listener.get("/invited.sf" + target.getKey()).headers().allValues("location"));
        }
    }

    @Test
    void bridgeCannotRedirectToAnotherBridge() throws Exception {
        for (String elsewhere : List.of("1@cb1.example.com", "cb2.example.com", "1@cb2.example.com/x", "@")) {
            host = join -> at(elsewhere);
            assertEquals(503, join("1", "").statusCode(), elsewhere);
        }
        host = join -> refused(Condition.RESOURCE_CONSTRAINT);
        assertEquals(409, join("1", "").statusCode());
        assertEquals(List.of(), accounts.listWithGuests());
    }

    @Test
    void invalidCallIdIsNotLookedUp() throws Exception {
        for (String call : List.of("", "%3Ca%3E", "a".repeat(65), "%0A")) {
            assertEquals(400, join(call, "").statusCode(), call);
        }
        assertEquals(400, join("1", "a%00b").statusCode());
        assertEquals(400, join("1", "a".repeat(101)).statusCode());
        assertEquals(405, listener.get("/api/join").statusCode());
        assertTrue(asked.isEmpty());
    }

    @Test
    void failureReportAcceptsOnlyKnownCauses() throws Exception {
        assertEquals(
                200,
                listener.post("/api/join/trouble", "case=K7-4F2A&cause=relay&code=401")
                        .statusCode());
        for (String other : List.of(
                "case=K7-4F2A&cause=relay&code=x%0Ay", "case=K7-4F2A%0A&cause=relay", "case=K7-4F2A&cause=%0A", "")) {
            HttpResponse<String> answer = listener.post("/api/join/trouble", other);
            assertEquals(400, answer.statusCode(), other);
            assertFalse(answer.body().contains("\\n"), answer.body());
        }
    }

    @Test
    void rejectsPasscodeThatXmlCannotRepresent() throws Exception {
        for (String passcode : List.of("%EF%BF%BF", "a%EF%BF%BEb", "a%01b")) {
            HttpResponse<String> response = join("1234", passcode);
            assertEquals(400, response.statusCode(), passcode);
            assertTrue(response.body().contains("XML does not allow"), response.body());
        }
        assertEquals(List.of(), asked);
    }
}

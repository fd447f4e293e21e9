package org.trestle.deploy.load;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.load.OfficeDevice.Mechanism;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.BridgeProcess;
import org.trestle.deploy.support.EdgeProcess;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Ports;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.DirectTls;
import org.trestle.deploy.support.client.RawClient;
import org.trestle.deploy.support.client.RelayedCall;

/**
 * One day of a company whose 1,000 people and their guests share one address, on three nodes with the default limits. Devices
 * retry old passwords, people open outdated links, an employee is dismissed, and the leader is killed. Nobody legitimate is
 * refused, no guest receives anything about a person outside its call, and guessing stays slow. Further colleagues
 * have accounts from single sign-on and from LDAP, and some guests come through an edge.
 */
@Tag("system")
@Tag("alone")
final class CompanyDayIT {
    private static final int PEOPLE = Integer.getInteger("trestle.people", 1000);
    private static final int MEETINGS = PEOPLE * 6 / 100;
    private static final int GUESTS_PER_MEETING = 5;
    private static final int OLD_PHONES = PEOPLE / 10;
    private static final int MISCONFIGURED_DEVICES = 15;
    private static final int PEOPLE_PER_ACCOUNT_SOURCE = 30;
    private static final int CONCURRENT_PEOPLE = 16;
    private static final String DOMAIN = ProcessCluster.DOMAIN;
    private static final String CALLS = "urn:trestle:calls:0";
    private static final String PING = "<ping xmlns='urn:xmpp:ping'/>";
    private static final String STATUS = "At the doctor";
    private static final Pattern PERSON = Pattern.compile("staff\\d{4}|guest\\d{12}|" + STATUS);
    private static final DirectTls HTTPS = new DirectTls("http/1.1");

    private final TestResources closing = new TestResources();
    private final List<OfficeDevice> staff = new ArrayList<>();
    private final List<OfficeDevice> externalAccounts = new ArrayList<>();
    private final List<OfficeDevice> outdatedDevices = new ArrayList<>();
    private final List<Meeting> meetings = new ArrayList<>();
    private final List<NodeProcess> running = new ArrayList<>();
    private final Map<OfficeDevice, NodeProcess> online = new ConcurrentHashMap<>();
    private final Map<OfficeDevice, String> inCall = new ConcurrentHashMap<>();
    private final AtomicInteger reconnections = new AtomicInteger();
    private ProcessCluster cluster;
    private EdgeProcess edge;
    private Meeting reception;

    private record Meeting(String callId, String oldLink, String link, OfficeDevice host, List<OfficeDevice> guests) {}

    private interface Action {
        void run(int number) throws Exception;
    }

    @AfterEach
    void stop() {
        closing.close();
    }

    @Test
    void nobodyLegitimateIsRefusedAndGuestsLearnNothing(@TempDir Path files) throws Throwable {
        Programs.need("slapd", "ldapmodify", "glewlwyd", "sqlite3", "openssl", "curl");
        cluster = closing.add(ProcessCluster.onLoopback());
        phase("setup", this::setUpCompany);
        phase("new passwords", this::changePasswords);
        phase("single sign-on and LDAP", () -> addExternalAccounts(files));
        phase("arrival", this::arrive);
        phase("meetings", this::meet);
        phase("waiting room", this::waitAtReception);
        phase("dismissal", this::dismiss);
        phase("failover", this::failOver);
        phase("afternoon", this::carryOn);
        phase("guessing", this::guess);
        meetings.forEach(CompanyDayIT::assertGuestsKnowOnlyTheirCall);
        assertGuestsKnowOnlyTheirCall(reception);
    }

    private void phase(String name, Executable steps) throws Throwable {
        long begun = System.nanoTime();
        try {
            steps.execute();
        } catch (Exception | AssertionError failure) {
            cluster.nodes().forEach(node -> System.out.println(node + " logged:\n" + node.tail()));
            throw failure;
        }
        System.out.println("measured: " + name + " took "
                + Duration.ofNanos(System.nanoTime() - begun).toSeconds() + " s");
    }

    private void setUpCompany() throws Exception {
        int serverPort =
                Ports.free(1, cluster.nodes().stream().map(NodeProcess::address).toList());
        for (NodeProcess node : cluster.nodes()) {
            node.java("-Xmx1g");
            node.configure("trestle.listen.server = " + serverPort);
        }
        cluster.form();
        running.addAll(cluster.nodes());
        for (int i = 0; i < PEOPLE; i++) {
            // Together the staff receive a million presence stanzas, which only the first colleague keeps.
            boolean keepsAll = i == 0;
            staff.add(device(name(i), "password " + i, stanza -> keepsAll || !stanza.contains(STATUS)));
        }
        importPasswords(PEOPLE, i -> i < OLD_PHONES ? "old password" : "password " + i);
        node(0).commandWithInput("operator password\n", "user", "add", "operator", "admin", "--password-file", "-");
        for (String command : List.of(
                "xmpp group add Everyone --all-accounts " + DOMAIN,
                "xmpp group room add Everyone staff@conference." + DOMAIN + " --affiliation member",
                "xmpp group add Sales",
                "xmpp group member add Sales " + name(0) + " " + leaver().user,
                "xmpp invite policy set users",
                "xmpp upload enable",
                "xmpp push content enable",
                "xmpp federation mode allow-list",
                "xmpp jitsi enable meet.example.test")) {
            command(command);
        }
        BridgeProcess bridge =
                closing.add(new BridgeProcess(node(0), "calls", "trestle.bridge.media = mesh", List.of()));
        bridge.start();
        edge = closing.add(new EdgeProcess(NodeProcess.DISTRIBUTION, node(0)));
        for (int i = 0; i < MEETINGS; i++) {
            meetings.add(addSpace(
                    i,
                    i == 0 ? "--owner-group Sales" : "--owner " + staff.get(i).jid()));
        }
        reception = addSpace(MEETINGS, "--owner-group Everyone --waiting-room on");
        bridge.awaitReady();
    }

    private Meeting addSpace(int number, String options) {
        String callId = String.valueOf(700_000 + number);
        String oldLink = link(command("space add Meeting" + number + " --call-id " + callId + " " + options));
        // A new link would otherwise come with a random passcode.
        String passcode = options.contains("--passcode") ? options : "--passcode none";
        return new Meeting(
                callId,
                oldLink,
                link(command("space set " + callId + " --new-link " + passcode)),
                staff.get(number),
                new CopyOnWriteArrayList<>());
    }

    /** Leaves phones with a replaced password and token, and adds devices for accounts that no longer exist. */
    private void changePasswords() throws Exception {
        for (int i = 0; i < OLD_PHONES; i++) {
            outdatedDevices.add(device(name(i), "old password", stanza -> true));
        }
        inParallel(
                OLD_PHONES,
                CONCURRENT_PEOPLE,
                i -> assertEquals(OfficeDevice.SUCCESS, outdatedDevices.get(i).logIn(node(i), Mechanism.PLAIN)));
        importPasswords(OLD_PHONES, i -> "password " + i);
        for (OfficeDevice phone : outdatedDevices) {
            phone.await("<stream:error");
        }
        for (int i = 0; i < MISCONFIGURED_DEVICES; i++) {
            outdatedDevices.add(device("retired" + i, "forgotten", stanza -> true));
        }
    }

    /** Half of the directory's users also have a device with an old password, which no node can know. */
    private void addExternalAccounts(Path files) throws Exception {
        CompanyAccountSources sources = new CompanyAccountSources(node(0), files, closing);
        List<String> users = IntStream.range(PEOPLE, PEOPLE + PEOPLE_PER_ACCOUNT_SOURCE)
                .mapToObj(CompanyDayIT::name)
                .toList();
        sources.addSubsidiary(users, "current");
        for (String user : users) {
            externalAccounts.add(device(user, sources.signOn(user), stanza -> !stanza.contains(STATUS)));
            externalAccounts.add(directoryDevice(user, "current"));
        }
        users.subList(0, users.size() / 2).forEach(user -> outdatedDevices.add(directoryDevice(user, "expired")));
    }

    /** All outdated devices try one node five times. */
    private void retryOldPasswords(NodeProcess node) throws Exception {
        inParallel(outdatedDevices.size(), CONCURRENT_PEOPLE, i -> {
            for (int attempt = 0; attempt < 5; attempt++) {
                Mechanism mechanism =
                        attempt == 0 && i < OLD_PHONES ? Mechanism.TOKEN : withPassword(outdatedDevices.get(i), i);
                assertNotEquals(
                        OfficeDevice.SUCCESS,
                        reconnecting(() -> outdatedDevices.get(i).logIn(node, mechanism)));
            }
        });
    }

    private void arrive() throws Exception {
        retryOldPasswords(cluster.leader());
        List<OfficeDevice> people =
                Stream.concat(externalAccounts.stream(), staff.stream()).toList();
        inParallel(people.size(), CONCURRENT_PEOPLE, i -> {
            OfficeDevice person = people.get(i);
            logIn(person, i);
            person.send("<presence><status>" + STATUS + "</status></presence>");
            assertResult(person.ask("get", DOMAIN, PING));
        });
        staff.get(0).await("from='" + leaver().jid() + "/");
    }

    private void meet() throws Exception {
        inParallel(MEETINGS, CONCURRENT_PEOPLE, i -> {
            Meeting meeting = meetings.get(i);
            host(meeting);
            assertStatus(404, post(node(0), "/api/join/lookup", meeting.oldLink()));
            assertStatus(404, post(node(0), "/api/join", meeting.oldLink()));
            for (int seat = 0; seat < GUESTS_PER_MEETING; seat++) {
                OfficeDevice guest =
                        joinAsGuest(meeting, seat == 0 ? "call=" + meeting.callId() : meeting.link(), i + seat);
                guest.await("<joined");
                guest.await(meeting.host().user);
                if (!guest.usesEdge()) { // This edge has no relay, and does not offer the inner ones.
                    allocateRelay(guest);
                }
                lookAround(guest);
            }
            allocateRelay(meeting.host());
        });
    }

    /** A guest reloads the page in the waiting room of a space that all accounts own. */
    private void waitAtReception() throws Exception {
        host(reception);
        OfficeDevice guest = joinAsGuest(reception, reception.link(), 0);
        String receipt = RawClient.attribute(guest.await("<waiting"), "receipt");
        logIn(guest, 1);
        int beforeReload = guest.received().size();
        enter(guest, "ticket='" + receipt + "'");
        guest.await("<waiting", beforeReload);
        assertResult(guest.ask("get", Objects.requireNonNull(inCall.remove(guest)), PING));
        lookAround(guest);
        assertEquals(
                List.of(),
                guest.received().stream()
                        .filter(stanza -> stanza.contains("<joined"))
                        .toList());
    }

    private void dismiss() throws Exception {
        System.out.println(command("xmpp user end-access " + leaver().jid()));
        leaver().await("<stream:error");
        online.remove(leaver());
        for (Mechanism mechanism : Mechanism.values()) {
            assertNotEquals(OfficeDevice.SUCCESS, leaver().logIn(node(0), mechanism));
        }
        Meeting sales = meetings.get(0);
        assertStatus(404, post(node(0), "/api/join", sales.link()));
        assertStatus(404, post(node(0), "/api/join", "call=" + sales.callId()));
    }

    /** The outdated devices are the first to reach a node that has never seen them, and all others follow at once. */
    private void failOver() throws Exception {
        NodeProcess leader = cluster.leader();
        assertOnlyOutdatedDevicesHaveReachedALimit();
        running.remove(leader);
        leader.kill();
        retryOldPasswords(node(0));
        List<OfficeDevice> displaced = online.keySet().stream()
                .filter(device -> device.usesEdge() || leader.equals(online.get(device)))
                .toList();
        inParallel(displaced.size(), displaced.size(), i -> {
            OfficeDevice device = displaced.get(i);
            Mechanism mechanism = i % 3 == 0 && staff.contains(device) ? Mechanism.TOKEN : withPassword(device, i);
            assertEquals(OfficeDevice.SUCCESS, reconnecting(() -> device.resume(node(0), mechanism)), device.user);
            online.put(device, node(0));
        });
        System.out.println(
                "measured: " + displaced.size() + " sessions resumed; " + reconnections + " connections were repeated");
    }

    private void carryOn() throws Exception {
        int remaining = PEOPLE - 1;
        inParallel(remaining, CONCURRENT_PEOPLE, i -> {
            OfficeDevice colleague = staff.get((i + 1) % remaining);
            staff.get(i).send("<message type='chat' to='" + colleague.jid() + "'><body>Still there?</body></message>");
            colleague.await("Still there?");
        });
        List<Map.Entry<OfficeDevice, String>> seats = List.copyOf(inCall.entrySet());
        inParallel(
                seats.size(),
                CONCURRENT_PEOPLE,
                i -> assertResult(seats.get(i).getKey().ask("get", seats.get(i).getValue(), PING)));
        assertStatus(200, post(node(0), "/api/login", "user=operator&password=operator+password"));
        assertOnlyOutdatedDevicesHaveReachedALimit();
    }

    /** Somebody in the office guesses until the limits are reached. Tokens and links keep working. */
    private void guess() throws Exception {
        Meeting evening = addSpace(MEETINGS + 1, "--passcode 2468");
        meetings.add(evening);
        long begun = System.nanoTime();
        int passwords = 0;
        int passcodes = 0;
        for (int i = 0; i < 80; i++) {
            OfficeDevice guesser = device(name(OLD_PHONES + i), "Winter2026", stanza -> true);
            passwords += guesser.logIn(node(0), withPassword(guesser, i)).equals("not-authorized") ? 1 : 0;
            passcodes += post(node(0), "/api/join", "call=" + evening.callId() + "&passcode=" + i)
                            .startsWith("HTTP/1.1 429")
                    ? 0
                    : 1;
        }
        long seconds = Duration.ofNanos(System.nanoTime() - begun).toSeconds();
        assertTrue(
                passwords <= 50 + seconds / 10 && passcodes <= 20 + seconds / 30,
                passwords + " passwords and " + passcodes + " passcodes in " + seconds + " s");
        assertEquals(OfficeDevice.SUCCESS, evening.host().resume(node(0), Mechanism.TOKEN));
        joinAsGuest(evening, evening.link(), 0).await("<joined");
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "an alarm names the option: " + reachedLimits(),
                () -> reachedLimits().contains("trestle.rates.wrong-call-credentials"));
    }

    private void assertOnlyOutdatedDevicesHaveReachedALimit() {
        Set<String> reached = reachedLimits();
        reached.remove("trestle.limits.failed-logins.per-address");
        assertEquals(Set.of(), reached);
    }

    private Set<String> reachedLimits() {
        return Pattern.compile("the limit (\\S+) has refused")
                .matcher(command("xmpp alarms --json"))
                .results()
                .map(found -> found.group(1))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static void assertGuestsKnowOnlyTheirCall(Meeting meeting) {
        Set<String> participants = Stream.concat(Stream.of(meeting.host()), meeting.guests().stream())
                .map(device -> device.user)
                .collect(Collectors.toSet());
        for (OfficeDevice guest : meeting.guests()) {
            for (String stanza : guest.received()) {
                assertTrue(
                        PERSON.matcher(stanza).results().allMatch(person -> participants.contains(person.group())),
                        guest.user + " has received " + stanza);
            }
        }
    }

    /** Sends what an ordinary chat client would send with a guest's account. */
    private static void lookAround(OfficeDevice guest) throws Exception {
        String room = "staff@conference." + DOMAIN;
        guest.send("<presence/>");
        guest.send("<presence to='" + room + "/visitor'><x xmlns='http://jabber.org/protocol/muc'/></presence>");
        guest.ask("get", guest.jid(), "<query xmlns='jabber:iq:roster'/>");
        guest.ask(
                "get",
                room,
                "<query xmlns='http://jabber.org/protocol/muc#admin'><item affiliation='member'/></query>");
        guest.ask("get", DOMAIN, "<spaces xmlns='" + CALLS + "'/>");
    }

    private void logIn(OfficeDevice device, int number) throws Exception {
        assertEquals(OfficeDevice.SUCCESS, device.logIn(node(number), withPassword(device, number)), device.user);
        online.put(device, node(number));
    }

    /** Connects again while a node defers handshakes or has no leader, as every client does. A refused login is not repeated. */
    private String reconnecting(Callable<String> login) {
        AtomicReference<Exception> last = new AtomicReference<>();
        return Await.until(Await.TIMEOUT.multipliedBy(2), () -> "the node accepts a connection: " + last, () -> {
            try {
                return login.call();
            } catch (IOException closed) {
                last.set(closed);
                reconnections.incrementAndGet();
                return null;
            } catch (Exception other) {
                throw new AssertionError(other);
            }
        });
    }

    private void host(Meeting meeting) throws Exception {
        enter(meeting.host(), "call='" + meeting.callId() + "'");
        meeting.host().await("<joined");
    }

    private void enter(OfficeDevice device, String credentials) throws Exception {
        String ticket = device.ask("set", DOMAIN, "<admit xmlns='" + CALLS + "' " + credentials + "/>");
        assertResult(ticket);
        presentTicket(
                device,
                RawClient.attribute(ticket, "jid"),
                RawClient.attribute(ticket, "nickname"),
                RawClient.attribute(ticket, "ticket"));
    }

    /** All links name one node, as they do without a load balancer. */
    private OfficeDevice joinAsGuest(Meeting meeting, String credentials, int number) throws Exception {
        String answer = post(node(0), "/api/join", credentials);
        assertStatus(200, answer);
        OfficeDevice guest = device(field(answer, "user").split("@", 2)[0], field(answer, "password"), stanza -> true);
        meeting.guests().add(guest);
        if (meeting.guests().size() == GUESTS_PER_MEETING) {
            guest.connectThrough(edge);
        }
        logIn(guest, number);
        presentTicket(guest, field(answer, "call"), field(answer, "nickname"), field(answer, "ticket"));
        return guest;
    }

    private void presentTicket(OfficeDevice device, String call, String nickname, String ticket) throws IOException {
        device.send("<presence to='" + call + "/" + nickname
                + "'><x xmlns='http://jabber.org/protocol/muc'/><nick xmlns='http://jabber.org/protocol/nick'>"
                + device.user + "</nick><ticket xmlns='" + CALLS + "'>" + ticket + "</ticket></presence>");
        inCall.put(device, call);
    }

    private void allocateRelay(OfficeDevice device) throws Exception {
        String services = device.ask("get", DOMAIN, "<services xmlns='urn:xmpp:extdisco:2'/>");
        assertEquals(
                0,
                closeLater(RelayedCall.open(
                                node(0),
                                RawClient.attribute(services, "username"),
                                RawClient.attribute(services, "password")))
                        .code());
    }

    private static String post(NodeProcess node, String path, String form) throws IOException {
        try (RawClient browser = new RawClient(
                HTTPS.createSocket(), OfficeDevice.ADDRESS, new InetSocketAddress(node.address(), node.sharedPort()))) {
            browser.write("POST " + path + " HTTP/1.1\r\nHost: " + DOMAIN
                    + "\r\nContent-Type: application/x-www-form-urlencoded\r\nContent-Length: " + form.length()
                    + "\r\n\r\n" + form);
            return browser.await("(?s)^HTTP.*}\n");
        }
    }

    private void importPasswords(int people, IntFunction<String> password) {
        String csv = IntStream.range(0, people)
                .mapToObj(i -> staff.get(i).jid() + "," + password.apply(i) + "\n")
                .collect(Collectors.joining());
        node(0).commandWithInput(csv, "xmpp", "user", "import-passwords", "-");
    }

    private static void inParallel(int count, int threads, Action action) throws Exception {
        ExecutorService people = Executors.newFixedThreadPool(threads);
        try {
            List<Future<Integer>> all = IntStream.range(0, count)
                    .mapToObj(i -> people.submit(() -> {
                        action.run(i);
                        return i;
                    }))
                    .toList();
            for (Future<Integer> each : all) {
                each.get();
            }
        } finally {
            people.shutdownNow();
        }
    }

    private OfficeDevice device(String user, String password, Predicate<String> isKept) {
        return closeLater(new OfficeDevice(user, DOMAIN, password, isKept));
    }

    private OfficeDevice directoryDevice(String user, String password) {
        return closeLater(new OfficeDevice(user, CompanyAccountSources.SUBSIDIARY, password, stanza -> true));
    }

    private <T extends AutoCloseable> T closeLater(T opened) {
        synchronized (closing) {
            return closing.add(opened);
        }
    }

    private OfficeDevice leaver() {
        return staff.get(PEOPLE - 1);
    }

    private NodeProcess node(int number) {
        return running.get(number % running.size());
    }

    private String command(String line) {
        return node(0).command(line.split(" "));
    }

    /** A directory can check only a plaintext password. */
    private static Mechanism withPassword(OfficeDevice device, int number) {
        return number % 2 == 0 || device.domain.equals(CompanyAccountSources.SUBSIDIARY)
                ? Mechanism.PLAIN
                : Mechanism.SCRAM;
    }

    private static String name(int number) {
        return String.format(Locale.ROOT, "staff%04d", number);
    }

    /** Returns the form that the join page posts for the link in a command's output. */
    private static String link(String output) {
        return "call=" + find(output, "/join/(\\w+\\?secret=[\\w-]+)").replace('?', '&');
    }

    private static String field(String json, String name) {
        return find(json, "\"" + name + "\":\"([^\"]*)");
    }

    private static String find(String text, String regex) {
        Matcher match = Pattern.compile(regex).matcher(text);
        assertTrue(match.find(), text);
        return match.group(1);
    }

    private static void assertStatus(int status, String response) {
        assertTrue(response.startsWith("HTTP/1.1 " + status), response);
    }

    private static void assertResult(String answer) {
        assertEquals("result", RawClient.attribute(answer, "type"), answer);
    }
}

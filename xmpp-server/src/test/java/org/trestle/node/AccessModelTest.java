package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.server.Wire;

/**
 * Applies random grants, changes and endings to a complete node. After each step it tries every access of every user, and
 * compares the result with a small model, so it finds both access that outlasts its source and access that ends without cause.
 */
@Tag("slow")
@Tag("selection")
final class AccessModelTest extends RunningNodeFixture {
    private static final int STEPS = 100;
    private static final String DOMAIN = "example.com";
    private static final String GATEWAY = "sms." + DOMAIN;
    private static final String ROOM = "board@conference." + DOMAIN;
    private static final String ROLE = "role";
    private static final String MARKERS = "node='urn:xmpp:mds:displayed:0'";
    private static final String PUBSUB = "<pubsub xmlns='http://jabber.org/protocol/pubsub%s'>%s</pubsub>";

    /** Each of these has a group of its name, with that affiliation in the room. */
    private static final List<Affiliation> GROUPS = List.of(Affiliation.MEMBER, Affiliation.ADMIN);

    private final List<User> users = List.of(new User("ann"), new User("bob"));
    private final List<Link> links = new ArrayList<>();
    private final List<String> history = new ArrayList<>();
    private final SettingsOperator operator = new SettingsOperator();
    private Random random;
    private int port;
    private int stanzas;
    private Wire chair;
    private Wire gateway;
    private boolean privileged;

    /** Who has allowed the gateway to read a user's markers. */
    private enum Consent {
        NOBODY,
        USER,
        GATEWAY
    }

    private static final class User {
        final String name;
        final String jid;
        final TreeSet<Affiliation> groups = new TreeSet<>(Set.of(Affiliation.NONE));
        Wire wire;
        boolean admin;
        boolean memberInOwnRight;

        /** The room's ban, or its promotion above what the groups give. */
        Affiliation exception = Affiliation.NONE;

        Consent consent = Consent.NOBODY;
        boolean readsChairsMarkers;

        /** The grants that the settings file manages: the names of groups, and {@link #ROLE}. */
        final Set<String> managed = new HashSet<>();

        /** Whether the settings file has named the account, and has created the user's space. */
        boolean applied;

        boolean ownsSpace;
        boolean knowsPasscode;

        User(String name) {
            this.name = name;
            this.jid = name + "@" + DOMAIN;
        }

        void settlePromotion() {
            if (exception.atLeast(Affiliation.MEMBER)
                    && (groups.last() == Affiliation.NONE || groups.last().atLeast(exception))) {
                memberInOwnRight = true;
                exception = Affiliation.NONE;
            }
        }

        boolean mayEnter() {
            return exception != Affiliation.OUTCAST && (memberInOwnRight || groups.last() != Affiliation.NONE);
        }
    }

    /** A reset link for {@code account} or an invitation, from {@code creator} or from the operator. */
    private record Link(
            String token, @Nullable User account, @Nullable User creator, AtomicBoolean valid) {}

    static LongStream seeds() {
        Long seed = Long.getLong("trestle.seed");
        return seed == null ? LongStream.rangeClosed(1, Integer.getInteger("trestle.seeds", 1)) : LongStream.of(seed);
    }

    @BeforeEach
    void start(@TempDir Path place) throws Exception {
        port = SshConsoleFixture.freePort();
        node = startNode(place, port);
        run("domain " + DOMAIN);
        run("enable");
        run("trestle user add operator admin");
        run("user add chair");
        run("room create " + ROOM + " --owner chair --members-only on");
        for (Affiliation group : GROUPS) {
            run("group add " + group.value() + " --roster off");
        }
        applyGroups();
        String secret = run("component add sms --json").replaceFirst("(?s).*\"secret\":\"([^\"]+).*", "$1");
        gateway = Wire.component(new InetSocketAddress("127.0.0.1", port + 1), "sms", secret, DOMAIN);
        gateway.until("<handshake");
        chair = logIn("chair");
        for (User user : users) {
            run("user add " + user.name);
            user.wire = logIn(user.name);
        }
    }

    @AfterEach
    void stop() throws IOException {
        Wire.closeAll();
        node.close();
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void realAccessEqualsTheModel(long seed) throws Exception {
        random = new Random(seed);
        for (int step = 0; step < STEPS; step++) {
            for (User user : users) {
                changeRoomAccess(user);
                user.settlePromotion();
            }
            changeLinks(oneOf(users));
            switch (random.nextInt(6)) {
                case 0 -> grantOrWithdraw();
                case 1 -> consent(oneOf(users), random.nextBoolean());
                case 2 -> shareWith(oneOf(users));
                case 3 -> endLogins(oneOf(users));
                default -> applyFile(oneOf(users));
            }
            compare();
        }
    }

    /** Stays in groups are short, because a grant that outlasts its source shows only after the user has left them all. */
    private void changeRoomAccess(User user) throws IOException {
        boolean inGroup = user.groups.last() != Affiliation.NONE;
        int choice = random.nextInt(10);
        if (choice < (inGroup ? 3 : 1)) {
            affiliate(user, oneOf(List.of(Affiliation.values())));
        } else if (choice < (inGroup ? 5 : 3)) {
            affiliate(user, inGroup ? Affiliation.MEMBER : Affiliation.NONE);
        } else {
            joinOrLeave(user, inGroup && choice < 9 ? user.groups.last() : oneOf(GROUPS));
        }
    }

    private void changeLinks(User user) throws Exception {
        switch (random.nextInt(5)) {
            case 0 -> promoteOrDemote(user);
            case 1 -> changePassword(user);
            case 2 -> issueLink(null, user.admin ? user : null);
            default -> issueLink(oneOf(users), user.admin ? user : null);
        }
    }

    /** Applies the user's own settings file, which always has the same passcode, with a random choice of grants. */
    private void applyFile(User user) throws IOException {
        boolean prunes = random.nextBoolean();
        boolean restores = random.nextInt(4) == 0;
        Set<String> stated = Stream.of(ROLE, "member", "admin")
                .filter(grant -> random.nextInt(3) > 0)
                .collect(Collectors.toSet());
        StringBuilder file = new StringBuilder(
                "accounts.\"" + user.jid + "\" {" + (stated.contains(ROLE) ? "admin = true" : "") + "}\n" + "spaces."
                        + user.name + " { owner = \"" + user.jid + "\", passcode.file = secret }\n");
        Predicate<String> returns = grant -> stated.contains(grant) && (restores || !user.managed.contains(grant));
        Predicate<String> ends = grant -> !stated.contains(grant) && prunes && user.managed.contains(grant);
        for (Affiliation group : GROUPS) {
            file.append("groups." + group.value() + ".members = ["
                    + (stated.contains(group.value()) ? '"' + user.jid + '"' : "") + "]\n");
            if (returns.test(group.value())) {
                user.groups.add(group);
            } else if (ends.test(group.value())) {
                user.groups.remove(group);
            }
            user.settlePromotion();
        }
        user.admin = returns.test(ROLE) || (user.admin && !ends.test(ROLE));
        endLinks(link -> link.creator() == user && !user.admin);
        user.managed.removeIf(grant -> grant.equals(ROLE) ? !user.admin : !user.groups.contains(Affiliation.of(grant)));
        user.managed.addAll(stated);
        user.ownsSpace |= restores || !user.applied;
        user.knowsPasscode |= restores || !user.applied;
        user.applied = true;
        String options =
                " --name " + user.name + (prunes ? " --prune-managed" : "") + (restores ? " --restore-access all" : "");
        history.add("settings apply" + options + "\n" + file);
        operator.apply(node.commands(), file.toString(), options);
    }

    private void compare() throws Exception {
        for (User user : users) {
            expect(
                    user.admin,
                    run("user access " + user.name).contains("administrator   :"),
                    user.name + " is an administrator");
            expect(
                    user.knowsPasscode,
                    user.applied && run("trestle space show " + user.name).contains(SettingsOperator.SECRET),
                    user.name + " knows the passcode");
            expect(user.mayEnter(), enters(user), user.name + " enters the room");
            expect(user.readsChairsMarkers, reads(user.wire, "chair@" + DOMAIN), user.name + " reads a shared node");
            expect(
                    user.consent == Consent.USER || (user.consent == Consent.GATEWAY && privileged),
                    reads(gateway, user.jid),
                    "the gateway reads the markers of " + user.name);
        }
        for (Link link : links.subList(Math.max(0, links.size() - 6), links.size())) {
            expect(link.valid().get(), isUsable(link.token()), "the link " + link.token() + " works");
        }
    }

    private void expect(boolean model, boolean real, String access) {
        assertEquals(model, real, () -> access + " after:\n" + String.join("\n", history) + "\n");
    }

    private void joinOrLeave(User user, Affiliation group) throws IOException {
        boolean leaves = user.groups.remove(group);
        if (!leaves) {
            user.groups.add(group);
        }
        change("group member " + (leaves ? "del " : "add ") + group.value() + " " + user.name);
    }

    private void affiliate(User user, Affiliation affiliation) throws IOException {
        change(
                chair,
                ROOM,
                "<query xmlns='http://jabber.org/protocol/muc#admin'><item jid='" + user.jid + "' affiliation='"
                        + affiliation.value() + "'/></query>");
        applyGroups();
        boolean covered =
                affiliation != Affiliation.OUTCAST && user.groups.last().atLeast(affiliation);
        user.exception = covered ? Affiliation.NONE : affiliation;
        user.memberInOwnRight &= affiliation.atLeast(Affiliation.MEMBER);
    }

    /** Does now what the node would do within a minute. */
    private void applyGroups() throws IOException {
        for (Affiliation group : GROUPS) {
            run("group room add " + group.value() + " " + ROOM + " --affiliation " + group.value());
        }
    }

    private void issueLink(@Nullable User account, @Nullable User creator) throws Exception {
        String caller = creator == null ? "operator" : creator.jid;
        String token = account == null
                ? createLink(caller, "invite/add", "note=n")
                : createLink(caller, "user/reset", "jid=" + account.jid);
        history.add(caller + " creates " + token + (account == null ? "" : " for " + account.name));
        endLinks(link -> account != null && link.account() == account);
        links.add(new Link(token, account, creator, new AtomicBoolean(true)));
    }

    private void promoteOrDemote(User user) throws IOException {
        user.admin = !user.admin;
        change("admin " + (user.admin ? "add " : "del ") + user.name);
        endLinks(link -> link.creator() == user);
    }

    /** A gateway that gets its privilege affiliates itself with every user's markers, as slidge does. */
    private void grantOrWithdraw() throws IOException {
        privileged = !privileged;
        change("component " + (privileged ? "grant" : "withdraw") + " sms pubsub-owner");
        for (User user : privileged ? users : List.<User>of()) {
            change(
                    gateway,
                    user.jid,
                    "<privileged_iq xmlns='urn:xmpp:privilege:2'><iq xmlns='jabber:client' type='set' id='inner'>"
                            + reader(GATEWAY, true) + "</iq></privileged_iq>");
            user.consent = user.consent == Consent.USER ? Consent.USER : Consent.GATEWAY;
        }
    }

    private void consent(User user, boolean given) throws IOException {
        change(user.wire, user.jid, reader(GATEWAY, given));
        user.consent = given ? Consent.USER : Consent.NOBODY;
    }

    private void shareWith(User user) throws IOException {
        user.readsChairsMarkers = !user.readsChairsMarkers;
        change(chair, "chair@" + DOMAIN, reader(user.jid, user.readsChairsMarkers));
    }

    private void changePassword(User user) throws IOException {
        change("user passwd " + user.name + " --keep-sessions");
        endLinks(link -> link.account() == user || link.creator() == user);
    }

    /** Lets the user log in again afterwards, so that only the grants can be missing. */
    private void endLogins(User user) throws IOException {
        String ending = oneOf(List.of("revoke", "passwd", "disable", "end-access", "del"));
        user.wire.close();
        change("user " + ending + " " + user.name);
        endLinks(link -> link.account() == user || link.creator() == user);
        change("user " + (ending.equals("del") ? "add " : "enable ") + user.name);
        if (ending.equals("end-access") || ending.equals("del")) {
            change("user passwd " + user.name);
            user.groups.removeAll(GROUPS);
            user.knowsPasscode &= !(ending.equals("end-access") && user.ownsSpace);
            user.ownsSpace = false;
            user.admin = false;
            user.memberInOwnRight = false;
            user.readsChairsMarkers = false;
            user.exception = user.exception == Affiliation.OUTCAST ? Affiliation.OUTCAST : Affiliation.NONE;
            user.consent = ending.equals("del") ? Consent.NOBODY : user.consent;
        }
        applyGroups();
        user.wire = logIn(user.name);
    }

    private void endLinks(Predicate<Link> ended) {
        links.stream().filter(ended).forEach(link -> link.valid().set(false));
    }

    private Wire logIn(String name) throws IOException {
        Wire wire = new Wire(new InetSocketAddress("127.0.0.1", port)).authenticate(name, "top-secret");
        wire.send("<iq type='set' id='b'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'/></iq>")
                .until("</jid>");
        change(
                wire,
                name + "@" + DOMAIN,
                PUBSUB.formatted("", "<publish " + MARKERS + "><item id='m'><m xmlns='m'/></item></publish>"));
        return wire;
    }

    /** The user stays in the room until the node removes it, and a repeated join is checked like the first. */
    private boolean enters(User user) throws IOException {
        String id = "p" + ++stanzas;
        return !user.wire
                .send("<presence id='" + id + "' to='" + ROOM + "/" + user.name
                        + "'><x xmlns='http://jabber.org/protocol/muc'/></presence>")
                .until("<presence[^>]*id='" + id + "'[^>]*>")
                .group()
                .contains("type='error'");
    }

    private boolean reads(Wire wire, String account) throws IOException {
        return succeeds(wire, "get", account, PUBSUB.formatted("", "<items " + MARKERS + "/>"));
    }

    private static String reader(String jid, boolean allowed) {
        return PUBSUB.formatted(
                "#owner",
                "<affiliations " + MARKERS + "><affiliation jid='" + jid + "' affiliation='"
                        + (allowed ? "member" : "none") + "'/></affiliations>");
    }

    private void change(String command) throws IOException {
        history.add(command);
        run(command);
    }

    private void change(Wire wire, String to, String payload) throws IOException {
        history.add(to + " " + payload);
        expect(true, succeeds(wire, "set", to, payload), "the last request succeeds");
    }

    private boolean succeeds(Wire wire, String type, String to, String payload) throws IOException {
        String id = "q" + ++stanzas;
        String from = wire == gateway ? " from='" + GATEWAY + "'" : "";
        return wire.send("<iq type='" + type + "' id='" + id + "' to='" + to + "'" + from + ">" + payload + "</iq>")
                .until("<iq(?=[^>]*id='" + id + "')[^>]*type='(\\w+)'")
                .group(1)
                .equals("result");
    }

    private <T> T oneOf(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}

package org.trestle.deploy.connector;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.bench.client.ClientEndpoint;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.ResumableClient;
import org.trestle.deploy.bench.client.XmlTextSearch;
import org.trestle.deploy.support.Await;

/**
 * Parties of five users who hold one call after another at a room service (XEP-0045). Each call has an owner, a password and a second
 * moderator. A party takes one step at a time, and waits for its effect on every member. An error, an ejection, a failed resumption, or
 * a lost or repeated message therefore makes the next blocking method throw. The state is confined to the generator's event loop.
 */
final class RoomServiceCalls implements AutoCloseable {
    /** Every join has this label with the number of its call, so that a program's input shows it. */
    static final Pattern JOIN_LABEL = Pattern.compile("\\[join (\\d+)]");

    private static final int PARTY_SIZE = 5;
    private static final int MODERATORS = 2;
    private static final int PARALLEL_STARTS = 8;
    private static final Duration TICK = Duration.ofMillis(20);
    private static final Duration REPLACEMENT_INTERVAL = Duration.ofMillis(150);
    private static final String MUC = "http://jabber.org/protocol/muc";

    /** What the parties do by themselves, in 50 steps a second. */
    enum Activity {
        NONE,
        MESSAGES,
        /** Users also resume their sessions on other nodes. */
        RESUMPTIONS,
        /** Users also leave and return, and calls end and begin. */
        EVERYTHING
    }

    record Totals(int calls, int joins, long messages, int resumptions) {}

    /**
     * The longest delays of a call's messages since the start of an outage.
     *
     * @param survivorsMillis between users whose own connections have not failed
     */
    record Pause(int call, long millis, long survivorsMillis) {}

    private final LoadGenerator generator = new LoadGenerator();
    private final Random random = new Random(1);
    private final List<Party> parties = new ArrayList<>();
    private final List<ClientEndpoint> nodes;
    private final String service;
    private Activity activity = Activity.NONE;
    private int calls;
    private int joins;
    private long messages;
    private int resumptions;

    RoomServiceCalls(List<ClientEndpoint> nodes, String service) throws IOException {
        this.nodes = nodes;
        this.service = service;
    }

    /** Logs the users in from one address, and begins each party's first call. */
    void start(int count, String source) throws IOException {
        for (int party = 0; party < count; party++) {
            parties.add(new Party(party * PARTY_SIZE, source));
        }
        generator.forEach(count, PARALLEL_STARTS, i -> parties.get(i).all(each -> each.client.connect()), "the logins");
        generator.run(this::tick);
        forEachParty("begins a call", Party::begin);
    }

    private void forEachParty(String what, Function<Party, CompletableFuture<?>> step) throws IOException {
        generator.forEach(
                parties.size(), PARALLEL_STARTS, i -> parties.get(i).run(what, () -> step.apply(parties.get(i))), what);
    }

    private void tick() {
        generator.schedule(this::tick, TICK.toNanos());
        Party party = parties.get(random.nextInt(parties.size()));
        int percent = random.nextInt(100);
        if (party.step != null) {
            party.failIfStuck();
        } else if (percent < 2 && activity == Activity.EVERYTHING) {
            party.run("replaces its call", party::replaceCall);
        } else if (percent < 12 && activity == Activity.EVERYTHING) {
            party.run("lets a user leave and return", party::leaveAndReturn);
        } else if (percent >= 90 && activity.compareTo(Activity.RESUMPTIONS) >= 0) {
            party.run("resumes a session", party::resumeDuringMessage);
        } else if (activity != Activity.NONE) {
            party.run("sends a message", party::say);
        }
    }

    void setActivity(Activity next) throws IOException {
        generator.run(() -> activity = next);
    }

    /** Stops the activity, and waits until every step has had its effect. */
    void settle() throws IOException {
        setActivity(Activity.NONE);
        generator.awaitCondition(() -> parties.stream().allMatch(each -> each.step == null), "the steps in progress");
    }

    /** Settles, and checks that every call has its password and its moderators, and carries a message to all members. */
    void verify() throws IOException {
        settle();
        forEachParty("checks its call", party -> party.checkSettings().thenCompose(checked -> party.say()));
    }

    /** Ends up to {@code limit} calls with matching numbers, at a steady pace. Their parties begin new ones. */
    void replaceCalls(IntPredicate selected, int limit) throws IOException {
        for (int replaced = 0; replaced < limit && running().stream().anyMatch(selected::test); ) {
            replaced += generator.call(() -> replaceOne(selected)) ? 1 : 0;
            generator.pause(REPLACEMENT_INTERVAL);
        }
    }

    private boolean replaceOne(IntPredicate selected) {
        List<Party> idle = parties.stream()
                .filter(each -> each.step == null && selected.test(each.call))
                .toList();
        if (!idle.isEmpty()) {
            Party party = idle.get(random.nextInt(idle.size()));
            party.run("replaces its call", party::replaceCall);
        }
        return !idle.isEmpty();
    }

    /** Returns the numbers of the running calls, which count from 1. */
    List<Integer> running() throws IOException {
        return generator.call(() -> parties.stream().map(each -> each.call).toList());
    }

    Totals totals() throws IOException {
        return generator.call(() -> new Totals(calls, joins, messages, resumptions));
    }

    /**
     * Sends a message in every call of the settled parties, and continues with messages. The users of the failed node resume their
     * sessions on the others.
     *
     * @param failed the index of the node
     * @param detection the time that its users need to notice the failure
     */
    void beginOutage(int failed, Duration detection) throws IOException {
        generator.run(() -> {
            for (Party party : parties) {
                party.pauseNanos = 0;
                party.survivorsPauseNanos = 0;
                for (Member member : party.members) {
                    if (member.node == failed) {
                        member.isCutOff = true;
                        generator.schedule(member::resumeElsewhere, detection.toNanos());
                    }
                }
                party.run("sends a message after the failure", party::say);
            }
            activity = Activity.MESSAGES;
        });
    }

    /** Waits until every call has carried a message since the start of the outage, and settles. */
    List<Pause> awaitRecovery() throws IOException {
        generator.awaitCondition(() -> parties.stream().allMatch(each -> each.pauseNanos > 0), "the calls to continue");
        settle();
        return generator.call(() -> parties.stream()
                .map(each -> new Pause(each.call, each.pauseNanos / 1_000_000, each.survivorsPauseNanos / 1_000_000))
                .toList());
    }

    @Override
    public void close() {
        generator.close();
    }

    private final class Party {
        final List<Member> members = new ArrayList<>();
        int call;
        boolean isEnding;

        @Nullable
        String step;

        long stepStartNanos;
        long pauseNanos;
        long survivorsPauseNanos;

        Party(int firstUser, String source) {
            for (int seat = 0; seat < PARTY_SIZE; seat++) {
                members.add(new Member(this, "seat" + seat, (firstUser + seat) % nodes.size(), source));
            }
        }

        String room() {
            return "call" + call + "@" + service;
        }

        String password() {
            return "password-of-" + call + "-only";
        }

        CompletableFuture<Void> run(String what, Supplier<CompletableFuture<?>> action) {
            step = what;
            stepStartNanos = System.nanoTime();
            return action.get().handle((done, failure) -> {
                if (failure != null) {
                    generator.fail(room() + " " + what + ": " + failure);
                }
                step = null;
                return null;
            });
        }

        void failIfStuck() {
            if (System.nanoTime() - stepStartNanos > Await.TIMEOUT.toNanos()) {
                generator.fail(room() + " still " + step + "; these users wait: "
                        + members.stream()
                                .filter(each -> each.expected != null)
                                .map(each -> each.nickname + " " + each.client.jid())
                                .toList());
            }
        }

        CompletableFuture<Void> all(Function<Member, CompletableFuture<?>> action) {
            return allOf(members.stream().map(action));
        }

        private CompletableFuture<Void> allOf(Stream<CompletableFuture<?>> actions) {
            return CompletableFuture.allOf(actions.toArray(CompletableFuture[]::new));
        }

        CompletableFuture<?> begin() {
            call = ++calls;
            isEnding = false;
            Member owner = members.get(0);
            String form = "<x xmlns='jabber:x:data' type='submit'><field var='FORM_TYPE'><value>" + MUC
                    + "#roomconfig</value></field><field var='muc#roomconfig_roomsecret'><value>" + password()
                    + "</value></field></x>";
            return owner.join()
                    .thenCompose(joined -> owner.ask("set", "owner", form))
                    .thenCompose(configured -> allOf(members.stream().skip(1).map(Member::join)))
                    .thenCompose(joined -> owner.ask("set", "admin", "<item nick='seat1' role='moderator'/>"));
        }

        CompletableFuture<?> checkSettings() {
            Member owner = members.get(0);
            return owner.ask("get", "owner", "")
                    .thenCompose(form -> {
                        require(form.contains(password()), "has lost its password", form);
                        return owner.ask("get", "admin", "<item role='moderator'/>");
                    })
                    .thenAccept(list -> {
                        for (Member each : members) {
                            boolean isModerator = members.indexOf(each) < MODERATORS;
                            require(list.contains(each.nickname) == isModerator, "has other moderators", list);
                        }
                    });
        }

        void require(boolean condition, String otherwise, String stanza) {
            if (!condition) {
                generator.fail(room() + " " + otherwise + ": " + XmlTextSearch.excerpt(stanza));
            }
        }

        CompletableFuture<?> replaceCall() {
            return checkSettings()
                    .thenCompose(checked -> {
                        isEnding = true;
                        return all(each -> {
                            each.leave();
                            return each.expectDeparture(each);
                        });
                    })
                    .thenCompose(ended -> begin());
        }

        CompletableFuture<?> leaveAndReturn() {
            Member leaving = members.get(MODERATORS + random.nextInt(PARTY_SIZE - MODERATORS));
            leaving.leave();
            return all(each -> each.expectDeparture(leaving)).thenCompose(left -> leaving.join());
        }

        CompletableFuture<?> resumeDuringMessage() {
            return CompletableFuture.allOf(
                    say(), members.get(random.nextInt(PARTY_SIZE)).resumeElsewhere());
        }

        CompletableFuture<?> say() {
            List<Member> connected =
                    members.stream().filter(each -> !each.isCutOff).toList();
            Member sender = connected.isEmpty() ? members.get(0) : connected.get(random.nextInt(connected.size()));
            long number = ++messages;
            long start = System.nanoTime();
            sender.client.send("<message xmlns='jabber:client' type='groupchat' id='m" + number + "' to='" + room()
                    + "'><body>" + XmlTextSearch.marker(number) + "</body></message>");
            return all(each -> each.expect(stanza -> XmlTextSearch.sequence(stanza) == number)
                            .thenRun(() -> {
                                if (connected.contains(each)) {
                                    survivorsPauseNanos = Math.max(survivorsPauseNanos, System.nanoTime() - start);
                                }
                            }))
                    .thenRun(() -> pauseNanos = Math.max(pauseNanos, System.nanoTime() - start));
        }
    }

    private record Expectation(Predicate<String> matches, CompletableFuture<String> arrival) {}

    private final class Member {
        final Party party;
        final String nickname;
        final ResumableClient client;
        int node;
        int requests;
        boolean isCutOff;

        @Nullable
        Expectation expected;

        Member(Party party, String nickname, int node, String source) {
            this.party = party;
            this.nickname = nickname;
            this.node = node;
            client = generator.newClient(nodes.get(node), source);
            client.onStanza(this::receive);
        }

        String occupant() {
            return party.room() + "/" + nickname;
        }

        CompletableFuture<String> expect(Predicate<String> matches) {
            expected = new Expectation(matches, new CompletableFuture<>());
            return expected.arrival;
        }

        private void receive(String stanza) {
            Expectation current = expected;
            if (current != null && current.matches.test(stanza)) {
                expected = null;
                current.arrival.complete(stanza);
            } else if (isDeparture(stanza, party.room() + "/")) {
                party.require(party.isEnding, "has ejected a participant, as " + client.jid() + " was told", stanza);
            } else {
                party.require(XmlTextSearch.sequence(stanza) < 0, "has repeated a message to " + client.jid(), stanza);
            }
        }

        private static boolean isDeparture(String stanza, String fromPrefix) {
            return XmlTextSearch.attribute(stanza, "type").equals("unavailable")
                    && XmlTextSearch.attribute(stanza, "from").startsWith(fromPrefix);
        }

        CompletableFuture<String> expectDeparture(Member other) {
            return expect(stanza -> isDeparture(stanza, other.occupant()));
        }

        CompletableFuture<?> join() {
            joins++;
            client.send("<presence xmlns='jabber:client' to='" + occupant() + "'><status>[join " + party.call
                    + "]</status><x xmlns='" + MUC + "'><history maxstanzas='0'/><password>" + party.password()
                    + "</password></x></presence>");
            return expect(stanza -> stanza.startsWith("<presence")
                    && XmlTextSearch.attribute(stanza, "from").equals(occupant())
                    && XmlTextSearch.attribute(stanza, "type").isEmpty());
        }

        void leave() {
            client.send("<presence xmlns='jabber:client' type='unavailable' to='" + occupant() + "'/>");
        }

        CompletableFuture<String> ask(String type, String protocol, String content) {
            String id = "q" + ++requests;
            client.send("<iq xmlns='jabber:client' type='" + type + "' id='" + id + "' to='" + party.room()
                    + "'><query xmlns='" + MUC + "#" + protocol + "'>" + content + "</query></iq>");
            return expect(stanza -> XmlTextSearch.attribute(stanza, "id").equals(id));
        }

        CompletableFuture<?> resumeElsewhere() {
            node = (node + 1 + random.nextInt(nodes.size() - 1)) % nodes.size();
            client.expectDisconnect();
            return client.resumeAt(nodes.get(node)).whenComplete((resumed, failure) -> {
                isCutOff = false;
                resumptions++;
                party.require(failure == null, "has lost a session", String.valueOf(failure));
            });
        }
    }
}

package org.trestle.feature.adhoc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.form.Field;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.endpoint.StanzaRouter;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;
import org.trestle.xmpp.endpoint.order.DeliveryPaths;
import org.trestle.xmpp.feature.AdHocCommand;
import org.trestle.xmpp.feature.AdHocStep;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.FeatureDispatcher;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.policy.LocalDomains;
import org.trestle.xmpp.policy.SessionLimits;
import org.trestle.xmpp.route.RouteHooks;

/** Tests XEP-0050 with a two-step command that asks for a name and then a color. */
final class AdHocTest {
    private static final String COMMANDS = "http://jabber.org/protocol/commands";
    private static final Jid ALICE = Jid.of("alice@trestle.test/a");
    private static final Jid BOB = Jid.of("bob@trestle.test/b");

    private TestCluster cluster;
    private FeatureDispatcher host;
    private final List<Iq> answers = new ArrayList<>();
    private @Nullable CompletableFuture<AdHocStep> slow;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(1);
        TestCluster.Node node = cluster.node(0);
        FeatureServices site = new FeatureServices(
                node,
                node.store,
                node.accounts,
                node.callBridges,
                new LocalDomains(node.tables, () -> List.of(TestCluster.DOMAIN)),
                new Endpoints(removed -> {}),
                null,
                SessionLimits.DEFAULT,
                ExtDiscoServiceProvider.NONE,
                cluster.timers,
                node.registry);
        host = new FeatureDispatcher(
                List.of(new AdHocFeature()),
                site,
                new RouteHooks(),
                new StanzaRouter() {
                    @Override
                    public void route(Stanza stanza, @Nullable StanzaSource source) {
                        answers.add((Iq) stanza);
                    }

                    @Override
                    public @Nullable StanzaError routeOnBehalfOf(
                            Jid originator, Stanza stanza, @Nullable StanzaSource source) {
                        throw new AssertionError("ad-hoc commands forward nothing");
                    }

                    @Override
                    public boolean routeWhenServing(Message message, StanzaOrigin origin) {
                        throw new AssertionError("ad-hoc commands store no messages");
                    }

                    @Override
                    public DeliveryPaths paths() {
                        throw new AssertionError("ad-hoc commands send no archived messages");
                    }
                },
                List::of,
                new FeatureContext.Product("Trestle", "test"));
        host.command(new Paint());
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    private final class Paint implements AdHocCommand {
        @Override
        public String node() {
            return "paint";
        }

        @Override
        public String title() {
            return "Paint";
        }

        @Override
        public boolean permits(Jid asker) {
            return asker.equals(ALICE);
        }

        @Override
        public CompletionStage<AdHocStep> begin(Jid asker) {
            return CompletableFuture.completedFuture(new AdHocStep.FormRequest(form("name"), false, this::named));
        }

        private CompletionStage<AdHocStep> named(DataForm form) {
            String name = form.value("name");
            if (slow != null) {
                return slow;
            }
            return name == null
                    ? AdHocStep.badPayload("no name")
                    : AdHocStep.ask(
                            form("color"),
                            last -> "none".equals(last.value("color"))
                                    ? CompletableFuture.completedFuture(new AdHocStep.Done(null, "there is no paint"))
                                    : AdHocStep.done(DataForm.result(
                                            "urn:paint",
                                            List.of(Field.result(
                                                    "painted", List.of(name + " " + last.value("color")))))));
        }

        private DataForm form(String var) {
            return DataForm.of(
                    DataForm.Type.FORM,
                    "urn:paint",
                    "Paint",
                    null,
                    List.of(Field.of(Field.Kind.TEXT_SINGLE, var, var).asRequired()));
        }
    }

    private Iq send(Jid from, String attributes, String content) {
        Element command =
                Element.parse("<command xmlns='" + COMMANDS + "' " + attributes + ">" + content + "</command>");
        host.server(new Iq(Iq.Type.SET, Jid.of("trestle.test"), from, "1", null, Payload.of(command)), null);
        return answers.remove(0);
    }

    private Iq send(String attributes, String content) {
        return send(ALICE, "node='paint' " + attributes, content);
    }

    private static String form(String var, String value) {
        return "<x xmlns='jabber:x:data' type='submit'><field var='" + var + "'><value>" + value
                + "</value></field></x>";
    }

    private static Element command(Iq answer) {
        assertEquals(Iq.Type.RESULT, answer.type(), answer::toString);
        return Objects.requireNonNull(answer.child("command", COMMANDS));
    }

    private static void refused(Iq answer, Condition condition, @Nullable String application) {
        Element error = Objects.requireNonNull(answer.child("error", "jabber:client"), answer.toString());
        assertNotNull(error.child(condition.elementName(), "urn:ietf:params:xml:ns:xmpp-stanzas"), error.toString());
        if (application != null) {
            assertNotNull(error.child(application, COMMANDS), error.toString());
        }
    }

    private static List<String> actions(Element command) {
        return Objects.requireNonNull(command.child("actions", COMMANDS)).children().stream()
                .map(Element::name)
                .toList();
    }

    private String begin() {
        return "sessionid='" + command(send("", "")).attribute("sessionid") + "'";
    }

    @Test
    void completesInTwoSteps() {
        Element first = command(send("action='execute'", ""));
        assertEquals("executing", first.attribute("status"));
        assertEquals(List.of("next"), actions(first));
        String session = "sessionid='" + first.attribute("sessionid") + "' ";
        Element second = command(send(session + "action='next'", form("name", "fence")));
        assertEquals(List.of("prev", "complete"), actions(second));
        Element end = command(send(session + "action='complete'", form("color", "white")));
        assertEquals("completed", end.attribute("status"));
        assertEquals(
                "fence white",
                Objects.requireNonNull(DataForm.read(Objects.requireNonNull(end.child("x", "jabber:x:data"))))
                        .value("painted"));
        refused(send(session, form("color", "white")), Condition.NOT_ALLOWED, "session-expired");
    }

    @Test
    void executeAdvancesToTheNextStep() {
        String session = begin();
        command(send(session, form("name", "fence")));
        assertEquals("completed", command(send(session, form("color", "red"))).attribute("status"));
    }

    @Test
    void backAndForward() {
        String session = begin();
        command(send(session, form("name", "fence")));
        Element back = command(send(session + " action='prev'", ""));
        assertEquals(List.of("next"), actions(back));
        refused(send(session + " action='prev'", ""), Condition.BAD_REQUEST, "bad-action");
        command(send(session + " action='next'", form("name", "door")));
        Element end = command(send(session, form("color", "red")));
        assertEquals(
                "door red",
                Objects.requireNonNull(DataForm.read(Objects.requireNonNull(end.child("x", "jabber:x:data"))))
                        .value("painted"));
    }

    /** The values in a cancelled form are ignored. */
    @Test
    void aCancelledFormCancelsTheCommand() {
        for (String action : new String[] {"", " action='execute'", " action='next'", " action='complete'"}) {
            String session = begin();
            Element end = command(send(
                    session + action,
                    "<x xmlns='jabber:x:data' type='cancel'><field var='name'><value>door</value></field></x>"));
            assertEquals("canceled", end.attribute("status"));
            refused(send(session, form("name", "fence")), Condition.NOT_ALLOWED, "session-expired");
        }
    }

    @Test
    void cancellingEndsTheSession() {
        String session = begin();
        Element end = command(send(session + " action='cancel'", ""));
        assertEquals("canceled", end.attribute("status"));
        assertNull(end.child("actions", COMMANDS));
        refused(send(session, form("name", "fence")), Condition.NOT_ALLOWED, "session-expired");
    }

    @Test
    void aFailureIsANote() {
        String session = begin();
        command(send(session, form("name", "fence")));
        Element end = command(send(session, form("color", "none")));
        Element note = Objects.requireNonNull(end.child("note", COMMANDS));
        assertEquals("error", note.attribute("type"));
        assertEquals("there is no paint", note.text());
    }

    @ParameterizedTest
    @CsvSource({
        "action='paint', BAD_REQUEST, malformed-action",
        "action='complete', BAD_REQUEST, bad-action",
        "action='prev', BAD_REQUEST, bad-action",
        "sessionid='made-up', BAD_REQUEST, bad-sessionid",
        "sessionid='99-000000000000000000000000', BAD_REQUEST, bad-sessionid"
    })
    void invalidRequestsAreRefused(String attributes, Condition condition, String application) {
        refused(send(attributes, ""), condition, application);
    }

    @Test
    void aStepThatIsNotAFormIsABadPayloadAndCanBeRepeated() {
        String session = begin();
        refused(send(session, ""), Condition.BAD_REQUEST, "bad-payload");
        refused(send(session, "<x xmlns='jabber:x:data' type='form'/>"), Condition.BAD_REQUEST, "bad-payload");
        refused(send(session, "<x xmlns='jabber:x:data' type='submit'/>"), Condition.BAD_REQUEST, "bad-payload");
        refused(send(session + " action='complete'", form("name", "x")), Condition.BAD_REQUEST, "bad-action");
        command(send(session, form("name", "fence")));
    }

    @Test
    void unauthorizedAndUnknownCommandsAreRefused() {
        refused(send(BOB, "node='paint'", ""), Condition.FORBIDDEN, null);
        refused(send(ALICE, "node='dance'", ""), Condition.ITEM_NOT_FOUND, null);
        refused(send(ALICE, "", ""), Condition.ITEM_NOT_FOUND, null);
    }

    @Test
    void anIdleSessionExpires() {
        String session = begin();
        cluster.timers.advance(Duration.ofMinutes(9));
        refused(send(session, ""), Condition.BAD_REQUEST, "bad-payload");
        cluster.timers.advance(Duration.ofMinutes(9));
        command(send(session, form("name", "fence")));
        cluster.timers.advance(Duration.ofMinutes(10));
        refused(send(session, form("color", "red")), Condition.NOT_ALLOWED, "session-expired");
    }

    @Test
    void theOldestSessionIsEvictedAtThePerUserLimit() {
        String oldest = begin();
        cluster.timers.advance(Duration.ofSeconds(1));
        String last = oldest;
        for (int i = 0; i < 16; i++) {
            last = begin();
        }
        assertNotEquals(oldest, last);
        refused(send(oldest, form("name", "fence")), Condition.NOT_ALLOWED, "session-expired");
        command(send(last, form("name", "fence")));
    }

    @Test
    void aStepInProgressIsNotExecutedTwice() {
        String session = begin();
        slow = new CompletableFuture<>();
        host.server(
                new Iq(
                        Iq.Type.SET,
                        Jid.of("trestle.test"),
                        ALICE,
                        "1",
                        null,
                        Payload.of(Element.parse("<command xmlns='" + COMMANDS + "' node='paint' " + session + ">"
                                + form("name", "x") + "</command>"))),
                null);
        assertEquals(0, answers.size());
        refused(send(session, form("name", "x")), Condition.UNEXPECTED_REQUEST, null);
        slow.complete(new AdHocStep.Done(null, null));
        assertEquals("completed", command(answers.remove(0)).attribute("status"));
    }

    @Test
    void anInternalErrorEndsTheSession() {
        String session = begin();
        slow = CompletableFuture.failedFuture(new IllegalStateException("broken on purpose"));
        refused(send(session, form("name", "x")), Condition.INTERNAL_SERVER_ERROR, null);
        refused(send(session, form("name", "x")), Condition.NOT_ALLOWED, "session-expired");
    }
}

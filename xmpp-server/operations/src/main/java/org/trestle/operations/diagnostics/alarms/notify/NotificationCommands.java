package org.trestle.operations.diagnostics.alarms.notify;

import java.util.List;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.operations.diagnostics.alarms.notify.AlarmNotifier.TestResult;
import org.trestle.runtime.console.ChangeScope;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.ProductionAdvice;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code xmpp alarms test} command. */
public final class NotificationCommands implements Subsystem {
    private static final OutputFields<TestResult> ANSWER =
            OutputFields.of(fields -> fields.with("way", OutputSchema.TEXT, TestResult::channel)
                    .with("works", OutputSchema.FLAG, TestResult::works)
                    .with("answer", OutputSchema.TEXT, TestResult::response));

    private static final OutputFields<List<TestResult>> ANSWERS = OutputFields.lines(
                    "ways",
                    ANSWER,
                    answer -> (answer.works() ? "SUCCESS: " : "FAILURE: ")
                            + answer.channel()
                            + (answer.works() ? " accepted the message: " : " did not accept the message: ")
                            + TerminalEscaper.of(answer.response()),
                    "")
            .exit(answers -> answers.stream().allMatch(TestResult::works) ? 0 : 1);

    private final AlarmNotifier out;

    public NotificationCommands(AlarmNotifier out) {
        this.out = out;
    }

    @Override
    public String name() {
        return "alarms out";
    }

    public static List<CommandDefinition<NotificationCommands, ?>> definitions() {
        return List.of(CommandDefinition.changing(
                ChangeScope.Fixed.NOTHING,
                CommandDefinition.change(
                        "xmpp alarms test",
                        "",
                        "sends a test alarm by mail and to the webhook, and shows the responses",
                        ANSWERS,
                        (commands, request) -> commands.test())));
    }

    private List<TestResult> test() throws ConsoleException {
        List<TestResult> answers = out.test();
        if (answers.isEmpty()) {
            throw new ConsoleException(
                    "this node has no destination for alarm notifications; set trestle.alarms.mail or "
                            + "trestle.alarms.webhook in its configuration and restart it");
        }
        return answers;
    }

    /** The comparison of the options reports another member that lacks this node's destination. */
    @Override
    public List<ProductionAdvice> advice() {
        return out.destinations().isEmpty()
                ? List.of(new ProductionAdvice(
                        "this node has no destination for alarms, so it notifies nobody of a failure",
                        "set trestle.alarms.webhook.url or the options in trestle.alarms.mail on all nodes, restart them,"
                                + " and run \"xmpp alarms test\""))
                : List.of();
    }

    @Override
    public void start() {
        out.begin();
    }

    @Override
    public void close() {
        out.close();
    }
}

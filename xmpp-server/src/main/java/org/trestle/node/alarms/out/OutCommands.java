package org.trestle.node.alarms.out;

import java.util.List;
import org.trestle.node.alarms.out.AlarmsOut.Answer;
import org.trestle.node.console.Capability;
import org.trestle.node.console.CommandDefinition;
import org.trestle.node.console.Fields;
import org.trestle.node.console.Schema;
import org.trestle.node.console.Verb;
import org.trestle.node.shell.ConsoleException;
import org.trestle.turn.journal.Printable;

/** The {@code xmpp alarms test} command. */
public final class OutCommands implements Capability {
    private static final Fields<Answer> ANSWER = Fields.<Answer>of()
            .with("way", Schema.TEXT, Answer::way)
            .with("works", Schema.FLAG, Answer::works)
            .with("answer", Schema.TEXT, Answer::words);

    private static final Fields<List<Answer>> ANSWERS = Fields.lines(
                    "ways",
                    ANSWER,
                    answer -> (answer.works() ? "SUCCESS: " : "FAILURE: ")
                            + answer.way()
                            + (answer.works() ? " accepted the message: " : " did not accept the message: ")
                            + Printable.of(answer.words()),
                    "")
            .exit(answers -> answers.stream().allMatch(Answer::works) ? 0 : 1);

    private final AlarmsOut out;

    public OutCommands(AlarmsOut out) {
        this.out = out;
    }

    @Override
    public String name() {
        return "alarms out";
    }

    @Override
    public List<Verb<?>> verbs() {
        return CommandDefinition.bind(definitions(), this);
    }

    public static List<CommandDefinition<OutCommands, ?>> definitions() {
        return List.of(CommandDefinition.change(
                "xmpp alarms test",
                "",
                "sends a test message by mail and to the webhook, and says what they answered",
                ANSWERS,
                (commands, request) -> commands.test()));
    }

    private List<Answer> test() throws ConsoleException {
        List<Answer> answers = out.test();
        if (answers.isEmpty()) {
            throw new ConsoleException(
                    "this node has no destination for alarm notifications; set trestle.alarms.mail or "
                            + "trestle.alarms.webhook in its configuration and restart it");
        }
        return answers;
    }

    @Override
    public void begin() {
        out.begin();
    }

    @Override
    public void close() {
        out.close();
    }
}

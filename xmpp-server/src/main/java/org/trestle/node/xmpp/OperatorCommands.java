package org.trestle.node.xmpp;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import org.trestle.auth.Obstacle;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.accounts.Operator;
import org.trestle.auth.accounts.Operators;
import org.trestle.cluster.api.Cluster;
import org.trestle.node.console.Await;
import org.trestle.node.console.CommandDefinition;
import org.trestle.node.console.Done;
import org.trestle.node.console.Fields;
import org.trestle.node.console.Freshness;
import org.trestle.node.console.Request;
import org.trestle.node.console.Schema;
import org.trestle.node.console.Verb;
import org.trestle.node.settings.SharedSettings;
import org.trestle.node.shell.ConsoleException;

/** {@code user …}: the accounts without XMPP, for pages and programs. */
public final class OperatorCommands {
    private static final String PASSWORD_FILE = "--password-file";

    private static final Fields<Operator> OPERATOR = Fields.<Operator>of()
            .with("name", Schema.TEXT, Operator::name)
            .with("role", Schema.TEXT, operator -> operator.role().word());

    private static final Fields<List<Operator>> OPERATORS = Fields.lines(
            "users",
            OPERATOR,
            operator -> operator.name() + " (" + operator.role().word() + ")",
            "no accounts without XMPP; add one with \"user add <name> admin|audit|api\"");

    private final Cluster cluster;
    private final Operators operators;
    private final Accounts accounts;
    private final SharedSettings settings;

    public OperatorCommands(Cluster cluster, Operators operators, Accounts accounts, SharedSettings settings) {
        this.cluster = cluster;
        this.operators = operators;
        this.accounts = accounts;
        this.settings = settings;
    }

    public List<Verb<?>> verbs() {
        return CommandDefinition.bind(definitions(), this);
    }

    public static List<CommandDefinition<OperatorCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.change(
                        "user add",
                        "<name> <admin|audit|api> [--password-file FILE]",
                        "adds an account without XMPP: admin may do everything, audit may look, api is for programs",
                        OperatorCommands::add),
                CommandDefinition.change(
                        "user passwd",
                        "<name> [--password-file FILE]",
                        "gives it another password",
                        OperatorCommands::passwd),
                CommandDefinition.change(
                        "user del", "<name>", "removes it and ends its sessions", OperatorCommands::del),
                CommandDefinition.look(
                        "user list",
                        "",
                        "lists the accounts without XMPP; \"xmpp user list\" has the users",
                        OPERATORS,
                        OperatorCommands::list));
    }

    private List<Operator> list(Request request) {
        Freshness.await(cluster, request);
        return operators.list();
    }

    private Done add(Request request) throws ConsoleException, IOException {
        String name = name(request);
        Operator.Role role = role(request.argument(1));
        Freshness.await(cluster, request);
        if (operators.find(name) != null) {
            throw new ConsoleException(
                    Obstacle.CONFLICT, name + " exists already; another password: \"user passwd " + name + "\"");
        }
        String namesake = name + "@" + settings.domain();
        if (accounts.isAdmin(namesake)) {
            throw new ConsoleException(
                    Obstacle.CONFLICT,
                    "the administrator " + namesake + " logs in as \"" + name + "\", too; take another name");
        }
        String password = request.secret(PASSWORD_FILE, "password", true);
        Await.everywhere(cluster, operators.add(name, role, password));
        return Done.of(
                "user " + name + " added (" + role.word() + ")",
                "it may log in with SSH, too (\"user ssh\" shows where); \"user ssh disable " + name
                        + "\" takes that back");
    }

    private static String name(Request request) throws ConsoleException {
        try {
            return Operators.checked(request.argument(0));
        } catch (IllegalArgumentException notValid) {
            throw new ConsoleException(String.valueOf(notValid.getMessage()), notValid);
        }
    }

    private static Operator.Role role(String word) throws ConsoleException {
        return Arrays.stream(Operator.Role.values())
                .filter(role -> role.word().equals(word))
                .findFirst()
                .orElseThrow(() -> new ConsoleException(
                        "\"" + word + "\" is no role; admin may do everything, audit may look, api is for programs"));
    }

    private Done passwd(Request request) throws ConsoleException, IOException {
        String name = name(request);
        String password = request.secret(PASSWORD_FILE, "password", true);
        Await.everywhere(cluster, operators.passwd(name, password));
        return Done.of("user " + name + " has another password");
    }

    private Done del(Request request) throws ConsoleException {
        String name = name(request);
        Await.everywhere(cluster, operators.del(name));
        return Done.of("user " + name + " deleted");
    }
}

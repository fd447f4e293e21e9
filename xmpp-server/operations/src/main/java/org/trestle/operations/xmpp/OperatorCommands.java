package org.trestle.operations.xmpp;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.accounts.Operator;
import org.trestle.auth.accounts.OperatorAccountStore;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Cluster;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.shell.ConsoleException;

/**
 * The {@code user} commands, which manage operator accounts. These log in to the web pages, the HTTP API and SSH, but
 * not to XMPP.
 */
public final class OperatorCommands {
    private static final String PASSWORD_FILE = "--password-file";

    private static final OutputFields<Operator> OPERATOR =
            OutputFields.of(fields -> fields.with("name", OutputSchema.TEXT, Operator::name)
                    .with("role", OutputSchema.TEXT, operator -> operator.role().label()));

    private static final OutputFields<List<Operator>> OPERATORS = OutputFields.lines(
            "users",
            OPERATOR,
            operator -> operator.name() + " (" + operator.role().label() + ")",
            "no operator accounts; add one with \"user add <name> admin|audit|api\"");

    private final Cluster cluster;
    private final OperatorAccountStore operators;
    private final Accounts accounts;
    private final ClusterWideSettingsStore settings;

    public OperatorCommands(
            Cluster cluster, OperatorAccountStore operators, Accounts accounts, ClusterWideSettingsStore settings) {
        this.cluster = cluster;
        this.operators = operators;
        this.accounts = accounts;
        this.settings = settings;
    }

    public static List<CommandDefinition<OperatorCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.needing(
                        PASSWORD_FILE,
                        CommandDefinition.change(
                                "user add",
                                "<name> <admin|audit|api> [--password-file FILE]",
                                "adds an operator account: admin has full access, audit is read-only, api is for programs",
                                OperatorCommands::add)),
                CommandDefinition.needing(
                        PASSWORD_FILE,
                        CommandDefinition.change(
                                "user passwd",
                                "<name> [--password-file FILE]",
                                "changes the password of an operator account",
                                OperatorCommands::passwd)),
                CommandDefinition.change(
                        "user role",
                        "<name> <admin|audit|api>",
                        "changes the role of an operator account",
                        OperatorCommands::setRole),
                CommandDefinition.change(
                        "user del",
                        "<name>",
                        "removes an operator account and ends its sessions",
                        OperatorCommands::del),
                CommandDefinition.readOnly(
                        "user list",
                        "",
                        "lists the operator accounts; \"xmpp user list\" lists the XMPP users",
                        OPERATORS,
                        OperatorCommands::list));
    }

    private List<Operator> list(ConsoleRequest request) {
        ReadBarrier.await(cluster, request);
        return operators.list();
    }

    private Confirmation add(ConsoleRequest request) throws ConsoleException, IOException {
        String name = name(request);
        Operator.Role role = role(request.argument(1));
        ReadBarrier.await(cluster, request);
        if (operators.find(name) != null) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    name + " already exists; change its password with \"user passwd " + name + "\"");
        }
        String namesake = name + "@" + settings.domain();
        if (accounts.isAdmin(namesake)) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "the administrator " + namesake + " already logs in as \"" + name + "\"; choose another name");
        }
        String password = request.secret(PASSWORD_FILE, "password", true);
        Await.appliedEverywhere(cluster, operators.add(name, role, password));
        return Confirmation.of(
                "user " + name + " added (" + role.label() + ")",
                "this account can also log in with SSH (\"user ssh\" shows the address); \"user ssh " + "disable "
                        + name + "\" prevents that");
    }

    private static String name(ConsoleRequest request) throws ConsoleException {
        try {
            return OperatorAccountStore.checked(request.argument(0));
        } catch (IllegalArgumentException notValid) {
            throw new ConsoleException(String.valueOf(notValid.getMessage()), notValid);
        }
    }

    private static Operator.Role role(String word) throws ConsoleException {
        return Arrays.stream(Operator.Role.values())
                .filter(role -> role.label().equals(word))
                .findFirst()
                .orElseThrow(() -> new ConsoleException("\"" + word
                        + "\" is not a role; admin has full access, audit is read-only, api is for programs"));
    }

    private Confirmation passwd(ConsoleRequest request) throws ConsoleException, IOException {
        String name = name(request);
        String password = request.secret(PASSWORD_FILE, "password", true);
        Await.appliedEverywhere(cluster, operators.passwd(name, password));
        return Confirmation.of("password of user " + name + " changed");
    }

    private Confirmation setRole(ConsoleRequest request) throws ConsoleException {
        String name = name(request);
        Operator.Role role = role(request.argument(1));
        Await.appliedEverywhere(cluster, operators.setRole(name, role));
        return Confirmation.of("user " + name + " has the role " + role.label());
    }

    private Confirmation del(ConsoleRequest request) throws ConsoleException {
        String name = name(request);
        Await.appliedEverywhere(cluster, operators.del(name));
        return Confirmation.of("user " + name + " deleted");
    }
}

package org.trestle.operations.certificates.acme;

import java.util.List;
import org.trestle.operations.certificates.acme.AcmeAdminOperations.AcmeStatus;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code pki acme} commands. */
public final class AcmeCommands {
    private static final OutputFields<AcmeStatus> STATUS =
            OutputFields.of(fields -> fields.with("Enabled", "enabled", OutputSchema.FLAG, AcmeStatus::enabled)
                    .with("Directory", "directory", OutputSchema.TEXT, AcmeStatus::directory)
                    .with("Names to order", "wanted", OutputSchema.list(OutputSchema.TEXT), AcmeStatus::wanted)
                    .with("Certified names", "names", OutputSchema.list(OutputSchema.TEXT), AcmeStatus::names)
                    .optional("Expires", "expires", OutputSchema.TEXT, AcmeStatus::expires)
                    .optional("Renewal", "renewal", OutputSchema.TEXT, AcmeStatus::renewal)
                    .with("Suggested by the CA", "renewalSuggested", OutputSchema.FLAG, AcmeStatus::suggested)
                    .optional("Problem", "problem", OutputSchema.TEXT, AcmeStatus::problem));

    private final AcmeAdminOperations acme;

    public AcmeCommands(AcmeAdminOperations acme) {
        this.acme = acme;
    }

    public static List<CommandDefinition<AcmeCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "pki acme status",
                        "",
                        "shows the names, the expiry and the renewal time of the ACME certificate",
                        STATUS,
                        (commands, request) -> commands.acme.status()),
                CommandDefinition.change(
                        "pki acme renew",
                        "",
                        "orders a new ACME certificate immediately, and waits for the result",
                        (commands, request) -> commands.renew()));
    }

    private Confirmation renew() throws ConsoleException {
        acme.renew();
        AcmeStatus status = acme.status();
        String obtained =
                "obtained a certificate for " + String.join(", ", status.names()) + ", valid until " + status.expires();
        if (status.problem() != null) {
            throw new ConsoleException(obtained + ", but " + status.problem());
        }
        return Confirmation.of(obtained);
    }
}

package org.trestle.operations.sites;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.SiteRecovery;
import org.trestle.cluster.api.SiteRecovery.FormerMember;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.DataLossGuard;
import org.trestle.runtime.shell.ConsoleException;

/** The commands {@code xmpp cluster fence} and {@code xmpp cluster unfence}. */
final class FenceCommands {
    private static final String LOSS =
            "A fenced node refuses all connections. Its accounts, settings and messages that this node "
                    + "lacks are lost, unless \"xmpp cluster unfence\" is run there before it joins this cluster";

    private final SiteRecovery recovery;

    FenceCommands(SiteRecovery recovery) {
        this.recovery = recovery;
    }

    /** The operator must name every member, because members without a quorum pass a fence on to each other. */
    Confirmation fence(ConsoleRequest request) throws ConsoleException {
        List<String> all = recovery.formerMembers().stream()
                .filter(FormerMember::givenUp)
                .map(FormerMember::name)
                .distinct()
                .toList();
        if (all.isEmpty()) {
            if (!request.arguments().isEmpty()) {
                throw new ConsoleException(
                        ErrorCategory.MISSING,
                        "this node has no former members to fence; it has them only after it has left a cluster without a quorum");
            }
            return Confirmation.of("this node has no former members to fence");
        }
        Set<String> named = Set.copyOf(request.arguments());
        if (!named.equals(Set.copyOf(all))) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "this would fence the former members " + String.join(", ", all) + ". " + LOSS
                            + ". Nothing was changed. If they are permanently lost, repeat the command with exactly these names: "
                            + "xmpp cluster fence " + String.join(" ", all));
        }
        List<String> fenced = Await.membership(recovery.fence(named, request.has(DataLossGuard.FORCE)));
        List<String> absent =
                all.stream().filter(name -> !fenced.contains(name)).toList();
        List<String> lines = new ArrayList<>();
        if (!fenced.isEmpty()) {
            lines.add("fenced: " + String.join(", ", fenced));
        }
        if (!absent.isEmpty()) {
            lines.add("not reached, and fenced on their return unless they have served meanwhile: "
                    + String.join(", ", absent));
        }
        lines.add(LOSS);
        return new Confirmation(lines);
    }

    Confirmation unfence() throws ConsoleException {
        return Await.membership(recovery.unfence())
                ? Confirmation.of(
                        "this node is no longer fenced, and serves with its own data when a majority of its cluster is unfenced",
                        "the recovered node remains a separate cluster; stop it, or join it to this one")
                : Confirmation.of("this node is not fenced");
    }
}

package org.trestle.deploy.install;

import java.time.Duration;
import java.util.List;
import org.trestle.deploy.support.Await;

/** Three nodes as {@link MaintenanceIT} operates them. The operator works on one node, which none of the failures hits. */
interface MaintainedCluster {
    String PASSWORD = "the-correct-password";

    enum Change {
        JAVA_UPDATE,
        RELOAD,
        REGENERATED_FILE,
        NEW_SECRET,
        NEW_CERTIFICATE,
        PACKAGE_UPGRADE,
        PLAYBOOK_UPGRADE,
        CHART_UPGRADE
    }

    /** What has happened. An implementation returns it only after verifying that the operator was told the same. */
    enum Outcome {
        APPLIED,
        /** The change is applied, and the operator was told that this ends one relayed call. */
        ENDS_THE_CALL,
        PENDING,
        REFUSED
    }

    /** Runs a shell command that must succeed on the operator's node, and returns its output. */
    String run(String command);

    /** Returns the address of the operator's node. */
    String address();

    /** Returns the command line that runs a program where it reaches the nodes. */
    List<String> asClient(String... command);

    void failThirdNode();

    Outcome apply(Change change) throws Exception;

    /** Fails the active call bridge, if there is one, and a node if the cluster can spare it. Verifies that the rest serves. */
    void survivesAFurtherFailure(boolean maySpareANode) throws Exception;

    /** Starts whatever has failed. */
    void repair();

    default void awaitStatus(String part) {
        await("xmpp cluster status", part);
    }

    default void await(String command, String part) {
        String tolerant = command + " 2>&1 || true";
        Await.untilTrue(
                Duration.ofMinutes(4),
                () -> command + " prints " + part + ": " + run(tolerant),
                () -> run(tolerant).contains(part));
    }
}

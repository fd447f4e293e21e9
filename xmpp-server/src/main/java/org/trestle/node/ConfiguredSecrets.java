package org.trestle.node;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.admin.alarm.BackgroundAlarmSource;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.operations.cluster.ClusterSecretFile;
import org.trestle.operations.cluster.CoreSecrets;
import org.trestle.operations.diagnostics.alarms.notify.NotificationConfig;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.console.ConfiguredSecret;

/**
 * Reads all files with secrets that a node's options name. The node needs them only when an alarm is sent or a machine is
 * replaced, which is too late to find a mistake. None of them is a condition for starting.
 */
final class ConfiguredSecrets {
    private static final Logger log = LoggerFactory.getLogger(ConfiguredSecrets.class);
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(10);

    private ConfiguredSecrets() {}

    static List<ConfiguredSecret> of(NodeOptions options) {
        List<ConfiguredSecret> secrets = new ArrayList<>();
        ClusterSecretFile cluster = options.cluster().secret();
        if (cluster != null) {
            secrets.add(cluster.asConfiguredSecret());
        }
        if (!options.cluster().placement().witness()) {
            try {
                secrets.addAll(NotificationConfig.read(options.source()).secrets());
            } catch (ConfigurationException invalid) {
                throw new IllegalStateException("the options were checked when they were loaded", invalid);
            }
        }
        return secrets;
    }

    /** Reads the files, logs their problems, and returns the source of the alarms about them. Blocks. */
    static AlarmTracker.Source watch(NodeOptions options, LongSupplier nanos) {
        List<ConfiguredSecret> secrets = of(options);
        if (secrets.isEmpty()) {
            return List::of;
        }
        String node = options.node().node().name();
        List<Alarm> atStart = alarms(node, secrets);
        atStart.forEach(alarm -> log.warn("{}: {}", alarm.description(), alarm.remedy()));
        return new BackgroundAlarmSource(
                atStart,
                () -> alarms(node, secrets),
                CHECK_INTERVAL,
                BoundedExecutors.create("secret-files", 1, 1),
                nanos);
    }

    private static List<Alarm> alarms(String node, List<ConfiguredSecret> secrets) {
        List<Alarm> alarms = new ArrayList<>();
        for (ConfiguredSecret secret : secrets) {
            String about = node + "/" + secret.option();
            try {
                String objection = secret.source().read().objection();
                if (objection != null) {
                    alarms.add(new Alarm(
                            CoreSecrets.SECRET_AMBIGUOUS,
                            about,
                            "error",
                            node + " uses " + secret.option() + ", but that file may not hold the intended secret",
                            objection));
                }
            } catch (IOException unusable) {
                alarms.add(new Alarm(
                        CoreSecrets.SECRET_UNUSABLE,
                        about,
                        "error",
                        node + " cannot use " + secret.option() + ", so " + secret.consequence(),
                        String.valueOf(unusable.getMessage())));
            }
        }
        return alarms;
    }
}

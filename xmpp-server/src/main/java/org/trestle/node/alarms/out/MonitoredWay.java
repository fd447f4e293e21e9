package org.trestle.node.alarms.out;

import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import org.trestle.cluster.budget.TaskMonitor;

/** Raises an alarm while notifications cannot be delivered by mail or by webhook. */
final class MonitoredWay implements Way {
    private final Way way;
    private final TaskMonitor monitor;

    MonitoredWay(Way way, MeterRegistry registry) {
        this.way = way;
        this.monitor = new TaskMonitor(way instanceof MailWay ? "alarm-mail" : "alarm-webhook", registry);
    }

    @Override
    public String name() {
        return way.name();
    }

    @Override
    public String send(Notice notice) throws IOException {
        try {
            String answer = way.send(notice);
            monitor.succeeded();
            return answer;
        } catch (IOException failed) {
            monitor.failed(failed);
            throw failed;
        }
    }
}

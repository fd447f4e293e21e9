package org.trestle.deploy.bridge;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.trestle.deploy.bench.SvgImage;

/**
 * Draws a failover, with one row per call bridge and a mark for each stanza that it receives.
 *
 * @param killed when the leader was killed, by {@link System#nanoTime}
 * @param lost the node that was killed
 * @param elected when another node reported itself as the leader
 * @param leader the new leader
 */
record FailoverTimeline(long killed, String lost, long elected, String leader) {
    private static final int BEFORE_MILLIS = 200;
    private static final int AFTER_MILLIS = 400;
    private static final int LEFT = 56;
    private static final int WIDTH = 560;
    private static final int TOP = 46;
    private static final int LANE = 30;
    private static final int MARK = 16;
    private static final int SIZE = 11;

    SvgImage draw(List<NumberedStanzaFlow> exchanges) {
        List<SvgImage.Shape> shapes = new ArrayList<>();
        List<String> bridges =
                exchanges.stream().map(NumberedStanzaFlow::to).distinct().toList();
        int bottom = TOP + bridges.size() * LANE;
        for (int lane = 0; lane < bridges.size(); lane++) {
            String bridge = bridges.get(lane);
            int y = TOP + lane * LANE + (LANE - MARK) / 2;
            shapes.add(label(12, y + MARK - 4, bridge.substring(0, bridge.indexOf('.'))));
            int color = lane;
            exchanges.stream()
                    .filter(exchange -> exchange.to().equals(bridge))
                    .flatMapToLong(NumberedStanzaFlow::arrivals)
                    .map(this::millis)
                    .filter(at -> at >= -BEFORE_MILLIS && at <= AFTER_MILLIS)
                    .forEach(at -> shapes.add(new SvgImage.Bar(x(at), y, 2, MARK, color)));
        }
        long election = millis(elected);
        shapes.add(new SvgImage.Stroke(x(0), TOP - 6, bottom - TOP + 12));
        shapes.add(new SvgImage.Stroke(x(election), TOP - 6, bottom - TOP + 12));
        shapes.add(label(x(0) - 40, 18, "kill -9 " + lost + ", the leader"));
        shapes.add(label(x(election) - 40, 34, leader + " elected after " + election + " ms"));
        for (int at = -BEFORE_MILLIS; at <= AFTER_MILLIS; at += 100) {
            shapes.add(label(x(at) - 8, bottom + 20, at + (at == AFTER_MILLIS ? " ms" : "")));
        }
        String title = "Call bridges receive stanzas while the leader is killed";
        return new SvgImage(title, LEFT + WIDTH + 34, bottom + 30, shapes);
    }

    private static SvgImage.Text label(int x, int baseline, String text) {
        return new SvgImage.Text(x, baseline, SIZE, false, false, text);
    }

    private long millis(long nanos) {
        return TimeUnit.NANOSECONDS.toMillis(nanos - killed);
    }

    private static int x(long millis) {
        return LEFT + Math.toIntExact((millis + BEFORE_MILLIS) * WIDTH / (BEFORE_MILLIS + AFTER_MILLIS));
    }
}

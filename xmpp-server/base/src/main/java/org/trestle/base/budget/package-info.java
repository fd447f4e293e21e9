/**
 * Node-wide resource budgets and the health of background tasks. Both are published as meters, and the node derives its
 * alarms from those meters, so a budget or task cannot exist without a metric and an alarm. This package imports nothing
 * else from the project.
 */
@NullMarked
package org.trestle.base.budget;

import org.jspecify.annotations.NullMarked;

/**
 * The data model of publish-subscribe: nodes with their configuration and access rules, items, events, limits and
 * errors.
 */
@NullMarked
package org.trestle.feature.pubsub.model;

import org.jspecify.annotations.NullMarked;

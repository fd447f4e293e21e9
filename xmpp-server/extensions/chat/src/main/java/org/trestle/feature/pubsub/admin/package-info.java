/** The commands with which an operator inspects and deletes publish-subscribe nodes. */
@NullMarked
package org.trestle.feature.pubsub.admin;

import org.jspecify.annotations.NullMarked;

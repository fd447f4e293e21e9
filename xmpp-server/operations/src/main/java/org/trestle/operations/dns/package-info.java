/**
 * Name resolution on this node and the DNS records of the service: the {@code dns} commands, the records to publish,
 * and checks of the published records. This is the only package that uses dnsjava. It imports the console, the settings
 * and the cluster API.
 */
@NullMarked
package org.trestle.operations.dns;

import org.jspecify.annotations.NullMarked;

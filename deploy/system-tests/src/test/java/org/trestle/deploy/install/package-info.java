/** Tests of the packages, the launcher, the service units and the Ansible example. */
@NullMarked
package org.trestle.deploy.install;

import org.jspecify.annotations.NullMarked;

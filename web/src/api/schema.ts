// The messages of the API. Written by `web/dev/run types`; change the .proto files instead.

export type paths = Record<string, never>;
export type webhooks = Record<string, never>;
export interface components {
    schemas: {
        "google.rpc.Status": {
            /** Format: int32 */
            code?: number;
            details?: unknown[];
            message?: string;
        };
        AbandonOperationRequest: {
            mutation?: components["schemas"]["Mutation"];
            operation?: string;
        };
        AcceptInvitationRequest: {
            /** @description The text after `#invitation=` in the link. */
            invitation?: string;
        };
        AcceptInvitationResponse: {
            /** @description The same credential as the content of an access file, for `novacron context add`. */
            accessFile?: string;
            /** @description The credential, for `Authorization: Bearer …` and for later sign-ins. It is returned only here. */
            bearer?: string;
            /** @description What it allows. */
            session?: components["schemas"]["Session"];
        };
        AcceptReplicaRequest: {
            mutation?: components["schemas"]["Mutation"];
            project?: string;
            /** @description Name or id. */
            vm?: string;
        };
        AcceptStoreLossRequest: {
            mutation?: components["schemas"]["Mutation"];
            /** @description The store's name. */
            store?: string;
        };
        AcknowledgeAlertRequest: {
            mutation?: components["schemas"]["Mutation"];
            /** @description The name of the object that the alert is about. */
            name?: string;
            /** @description The project, if it is about a VM; `default` if empty. */
            project?: string;
            rule?: string;
        };
        AcquireLockRequest: {
            /** @description The lock's name. A lock need not be created first. */
            lock?: string;
            mutation?: components["schemas"]["Mutation"];
            /** @description The caller's name for itself, 1 to 255 bytes. */
            owner?: string;
            project?: string;
            /**
             * Format: uint64
             * @description How long the lock is held after the grant and after each renewal; 1 s to 1 day.
             */
            ttlMs?: string;
            /**
             * Format: uint64
             * @description How long to wait for the lock; callers get it in the order in which they asked. With 0 the call is refused at once if the lock is held.
             */
            waitMs?: string;
        };
        AcquireLockResponse: {
            /** Format: uint64 */
            fence?: string;
            /** @description Whether the caller holds the lock. If not, repeat the request with the same request_id to keep waiting. */
            held?: boolean;
            outcome?: components["schemas"]["Outcome"];
            /** Format: uint64 */
            ttlMs?: string;
        };
        ActOnVmsRequest: {
            /** @description start, stop, kill, reboot, reset, pause, resume, migrate or delete. kill and reset do not ask the guest first; migrate is to any host that can take the VM. */
            action?: string;
            /** @description Instead of names: the VMs that match this filter, as in Page. Refused if there are more than 1,024. */
            filter?: string;
            mutation?: components["schemas"]["Mutation"];
            /** @description For delete: as in DeleteVmRequest. */
            now?: boolean;
            /** @description `-` for VMs of all projects. */
            project?: string;
            /** @description Instead of names, or besides a filter: as in ListVmsRequest. */
            query?: string;
            /** @description Names or ids of the VMs, at most 1,024; with `-`, only ids. */
            vms?: string[];
        };
        ActivateVmRequest: {
            /**
             * Format: uint64
             * @description Only for a VM that was created with `awaits_blocks`: the fence under which all its blocks were written.
             */
            importFence?: string;
            mutation?: components["schemas"]["Mutation"];
            project?: string;
            /** @description Name or id. */
            vm?: string;
        };
        /** @description An unfinished operation on the whole cluster. */
        Activity: {
            /** @description shutdown, maintenance or rotation. */
            kind?: string;
            /** @description Its progress, as a sentence. */
            message?: string;
            operation?: string;
            /** @description The problems that need an admin, such as a guest that a shutdown could not end. */
            problems?: string[];
            /** @description The operation's step. */
            step?: string;
        };
        AddMemberRequest: {
            /** @description A group, as it appears in the issuer's groups claim. */
            group?: string;
            issuer?: string;
            /** @description With `only`: they see only the VMs with all these labels. */
            labels?: {
                [key: string]: string;
            };
            mutation?: components["schemas"]["Mutation"];
            /** @description A list of actions, as in CreateCredential. `role` may be empty then. */
            only?: string;
            /** @description The only project in which they have the role. Empty for the scope of the caller's own credential. */
            project?: string;
            /** @description viewer, operator or admin. */
            role?: string;
            /** @description The subject (`sub`) of a user's tokens. Set either this or the group. */
            user?: string;
        };
        /** @description An external address: an address of the existing network that leads to a VM, wherever that runs. It outlives the VM. */
        Address: {
            /**
             * Format: uint64
             * @description Changes with the address. An update that carries it is refused if the address has changed since.
             */
            readonly etag: string;
            /** @description The IPv4 address. */
            ip: string;
            /** @description Unique in the project. */
            name: string;
            /** @description The address pool that it is from. */
            pool: string;
            project: string;
            /** @description The name of the VM that it leads to, and that sends from it; empty for none. Terraform should have the VM's id here. */
            vm?: string;
            /** @description The id of the VM that it leads to. */
            readonly vmId?: string;
        };
        /** @description A range of the existing network from which projects get external addresses. */
        AddressPool: {
            /** @description The lowest IPv4 address. */
            first: string;
            /** @description The highest one. */
            last: string;
            name: string;
            /** @description The projects that it is offered to, with the most addresses that each may have. Members of a project see only theirs. */
            quotas?: {
                [key: string]: number;
            };
            /**
             * Format: uint32
             * @description How many of its addresses are taken. For members of a project, by that project.
             */
            readonly used?: number;
        };
        AdjustPricesRequest: {
            mutation?: components["schemas"]["Mutation"];
            /**
             * Format: int32
             * @description The adjustment of the list prices, percent; a discount is negative, and 0 restores the list prices.
             */
            percent?: number;
            /** @description Name or id. */
            provider?: string;
        };
        AdoptOrphanedDiskRequest: {
            /** @description Cut the power of its guest, if that is running. */
            endGuest?: boolean;
            /** @description Adopt it although it may belong to another cluster, or has a newer copy. With end_guest, also although another host holds it. */
            force?: boolean;
            /** @description The orphan's host: name or id. */
            host?: string;
            mutation?: components["schemas"]["Mutation"];
            /** @description The name of the new VM or volume. With the name of the orphan's owner, that one switches to this copy. */
            name?: string;
            /** @description The orphan's id from ListOrphanedDisks. */
            orphan?: string;
            /** @description The project that gets it. Empty for `default`. */
            project?: string;
            /** @description The configuration of a VM. Its disks, pool and encryption are those of the orphan. Only a VM that boots the kernel of an image needs to name an image. */
            spec?: components["schemas"]["VmSpec"];
            /** @description Create the VM without starting it. */
            stopped?: boolean;
        };
        AdoptVmRequest: {
            /** @description Adopt it although something would be lost, as GetAdoptableVm lists it. */
            acceptLosses?: boolean;
            /** @description The name or UUID of a VM on it that does not belong to the cluster. */
            domain?: string;
            /** @description Name or id. */
            host?: string;
            mutation?: components["schemas"]["Mutation"];
            /** @description The VM's name; empty for the one that it has. */
            name?: string;
            /** @description Empty for `default`. */
            project?: string;
        };
        /** @description A VM on a host that does not belong to the cluster, and what it would be like if it did. */
        AdoptableVm: {
            /** @description The files of its disks, in the order of the spec. */
            disks?: string[];
            /** @description The features that it would lose at its next start after adoption. */
            lost?: string[];
            /** @description MAC addresses of its NICs, in order. */
            macs?: string[];
            name?: string;
            /** @description Why it cannot be adopted as it is, each with the remedy. */
            obstacles?: string[];
            /** @description running, paused or stopped. */
            phase?: string;
            /** @description The VM's configuration, from its next start on. */
            spec?: components["schemas"]["VmSpec"];
            /** @description Its id in the hypervisor, which the VM would keep. */
            uuid?: string;
        };
        /** @description One change of a VM or a host that saves money or frees capacity. Amounts are millionths of the cluster's currency; a month has 730 hours. */
        Advice: {
            /** @description The VM after the change; absent for a host. */
            after?: components["schemas"]["AdviceSize"];
            /** @description Whether a policy or a setting began the change, instead of a user. */
            automatic?: boolean;
            /** @description The VM before the change; absent for a host. */
            before?: components["schemas"]["AdviceSize"];
            /** @description The change in a few words: `m5.xlarge → r6a.large`. */
            change: string;
            /**
             * Format: date-time
             * @description When it got its status, RFC 3339.
             */
            changedAt: string;
            /** @description For the kind migrate: the command that begins it. `ApplyAdvice` refuses that kind. */
            command?: string;
            /** @description The cluster's currency, such as EUR. */
            currency: string;
            /**
             * @description none, migration, restart or new-disks: the effect on guests. new-disks: the VM starts from its image, and the data on its disks is lost.
             * @enum {string}
             */
            disruption: "none" | "migration" | "restart" | "new-disks";
            /** @description The host's name; empty for advice about a VM. */
            host?: string;
            /**
             * Format: uint64
             * @description Stays while the change stays, and is never reused.
             */
            id: string;
            /**
             * @description resize, relocate, migrate, empty-host, make-room, rebalance or add-host. resize: another size or machine type. relocate: another zone. migrate: another region or an own host, with the VM's disk. add-host: the host is short, and no migration helps; `ApplyAdvice` refuses it.
             * @enum {string}
             */
            kind: "resize" | "relocate" | "migrate" | "empty-host" | "make-room" | "rebalance" | "add-host";
            /** @description Why it is out of date, has failed or was undone, or what it waits for. */
            message?: string;
            /** @description The live migrations that the change needs. */
            moves?: components["schemas"]["AdviceMove"][];
            /**
             * Format: uint64
             * @description The one-time cost of the change.
             */
            oneTimeMicros?: string;
            /** @description The operations that the latest apply or undo has started, in order. */
            operations?: string[];
            /** @description Whether its VM or host has changed since it was proposed. It cannot be applied then. */
            outOfDate?: boolean;
            /** @description The VM's project; empty for advice about a host. */
            project?: string;
            /**
             * Format: uint32
             * @description The hour of the day in which the VM uses the least CPU, 0 to 23 in UTC; 3 until it is known. Absent for a host.
             */
            quietHour?: number;
            /** @description Why it is advised. */
            reason?: string;
            /** @description The second best change; empty if there is none. */
            runnerUp?: string;
            /**
             * Format: uint64
             * @description The expected saving.
             */
            savesMicrosPerMonth?: string;
            /**
             * @description proposed, dismissed, scheduled, applying, applied, undoing, undone or failed.
             * @enum {string}
             */
            status: "proposed" | "dismissed" | "scheduled" | "applying" | "applied" | "undoing" | "undone" | "failed";
            /** @description The VM's name; empty for advice about a host. */
            vm?: string;
        };
        /** @description A live migration that is part of a change. */
        AdviceMove: {
            project?: string;
            /** @description The target host's name. */
            to?: string;
            /** @description The VM's name. */
            vm?: string;
        };
        /** @description A project's policy for advice. */
        AdvicePolicy: {
            /**
             * Format: uint32
             * @description The most VMs that the policy changes in a day, in percent, and at least one; 0 for 5.
             */
            dailyPercent?: number;
            /** @description Whether the CPU use of its rented VMs is read from the clouds' monitoring, for which a provider may charge. The mode apply always reads it. */
            metered?: boolean;
            /**
             * @description off, advise or apply. Empty for advise.
             * @enum {string}
             */
            mode?: "off" | "advise" | "apply";
            /** @description Whether the policy applies nothing because two changes were undone. Setting the policy resumes it. Ignored in requests. */
            paused?: boolean;
            /** @description The time zone of the window, such as Europe/Berlin; empty for UTC. */
            timeZone?: string;
            /** @description The times at which changes may begin, such as `sat 02:00-05:00`; empty for each VM's quiet hour. */
            window?: string;
        };
        /** @description The size in a VM's spec. A rented machine can be larger. */
        AdviceSize: {
            /** @description The machine type; empty on an own host. */
            machine?: string;
            /**
             * Format: uint32
             * @description Memory, MiB.
             */
            memoryMib?: number;
            /** Format: uint32 */
            vcpus?: number;
        };
        /** @description An alert that a rule has raised. */
        Alert: {
            /** @description The name of the credential that acknowledged it; empty if it is not acknowledged. */
            acknowledgedBy?: string;
            /**
             * Format: date-time
             * @description RFC 3339: when the condition began.
             */
            beganAt?: string;
            /** Format: uint64 */
            etag?: string;
            /**
             * Format: date-time
             * @description RFC 3339: when the alert fired; empty if it has not.
             */
            firedAt?: string;
            /** @description Its id, as in events. It distinguishes alerts about two objects with the same name. */
            id?: string;
            /** @description The name of that object. */
            name?: string;
            /** @description The operation that is notifying the receivers. */
            notice?: string;
            /**
             * @description cluster, node, host, vm, queue, provider, pool, project, store, credential or vm-group: what it is about.
             * @enum {string}
             */
            of: "cluster" | "node" | "host" | "vm" | "queue" | "provider" | "pool" | "project" | "store" | "credential" | "vm-group";
            /** @description The project, if it is about a VM. */
            project?: string;
            /**
             * Format: date-time
             * @description RFC 3339: when the condition ended; empty if it has not.
             */
            resolvedAt?: string;
            rule: string;
            /**
             * @description info, warning or critical.
             * @enum {string}
             */
            severity: "info" | "warning" | "critical";
            /** @description The silence that suppresses it; empty if none does. */
            silence?: string;
            /**
             * @description pending, firing or resolved.
             * @enum {string}
             */
            state: "pending" | "firing" | "resolved";
            /** @description The rule's summary. */
            summary?: string;
            /**
             * @description nothing, perhaps or firing: what the receivers know. perhaps: some may have been notified that it fires.
             * @enum {string}
             */
            told?: "nothing" | "perhaps" | "firing";
            /**
             * Format: int64
             * @description The value that the rule saw when the state last changed; absent if there was none.
             */
            value?: string;
        };
        /** @description A condition that raises an alert. */
        AlertRule: {
            /** Format: uint64 */
            readonly etag?: string;
            /**
             * Format: uint64
             * @description How long the condition must hold before the alert fires, in milliseconds.
             */
            forMs?: string;
            /** @description It watches VMs or hosts that have all these labels. */
            labels?: {
                [key: string]: string;
            };
            name?: string;
            /** @description It watches VMs of this project; empty for all projects. */
            project?: string;
            /**
             * @description info, warning or critical; warning if empty.
             * @enum {string}
             */
            severity?: "info" | "warning" | "critical";
            /** @description The signal that it watches, such as vm-down. docs/operations/alerts.md lists all signals. */
            signal?: string;
            /** @description A sentence to include in notifications. */
            summary?: string;
            /**
             * @description above, below, absent or rises.
             * @enum {string}
             */
            test?: "above" | "below" | "absent" | "rises";
            /**
             * Format: int64
             * @description The threshold for above and below; for rises, the increase; unused for absent.
             */
            value?: string;
            /**
             * Format: uint64
             * @description The period of the increase, in milliseconds; only for rises.
             */
            withinMs?: string;
        };
        /** @description CPUs, memory and disk space. */
        Amounts: {
            /** Format: uint64 */
            cpuMillicores?: string;
            /** Format: uint64 */
            diskMib?: string;
            /** Format: uint64 */
            memoryMib?: string;
        };
        ApplyAdviceRequest: {
            /**
             * Format: uint64
             * @description The id of the advice.
             */
            advice?: string;
            /** @description Required if the disruption is new-disks. */
            loseDisks?: boolean;
            mutation?: components["schemas"]["Mutation"];
            /**
             * @description now, quiet-hour or window: when the change begins. Empty for now. window: that of the VM's project. Advice about a host begins at once.
             * @enum {string}
             */
            when?: "now" | "quiet-hour" | "window";
        };
        AssignStoreBackupsRequest: {
            mutation?: components["schemas"]["Mutation"];
            /** @description The store's name. */
            store?: string;
            /** @description The project whose name the backups have. */
            toProject?: string;
        };
        AttachVolumeRequest: {
            mutation?: components["schemas"]["Mutation"];
            project?: string;
            /** @description Name or id of a VM of the same project. */
            vm?: string;
            /** @description Name or id. */
            volume?: string;
        };
        /** @description An object that a call has changed. */
        AuditChange: {
            /** @description `created`, `updated` or `deleted`. */
            action?: string;
            /** @description The changed fields, or the main fields of a new or deleted object. */
            fields?: components["schemas"]["AuditField"][];
            /** @description Empty if the name is the identity. */
            id?: string;
            /** @description Such as `vm`. */
            kind?: string;
            name?: string;
            project?: string;
        };
        /** @description A changed field. A value is empty if it is not set, or may be a secret. */
        AuditField: {
            /** @description Such as `spec.vcpus`. */
            name?: string;
            new?: string;
            old?: string;
        };
        /** @description The newest record of a chain that the cluster's state knows. */
        AuditHead: {
            chain?: string;
            /** @description Whether the chain gets no more records: its node was removed, or a restore has begun the next one. */
            ended?: boolean;
            /** @description The SHA-256 of the record's line, hexadecimal. */
            hash?: string;
            /**
             * Format: uint64
             * @description For a chain that has ended: how many of its records the best copy on a responding node lacks.
             */
            missing?: string;
            /** @description The name of the chain's node. Empty for the changes, and for a node that was removed. */
            node?: string;
            /** Format: uint64 */
            number?: string;
        };
        /** @description A record of the audit trail. */
        AuditRecord: {
            /** @description The client's IP address. */
            address?: string;
            /**
             * Format: date-time
             * @description RFC 3339.
             */
            at?: string;
            /** @description Such as `Vms/StopVm`. */
            call?: string;
            /** @description `changes`, or `access-` and the id of the node that has served the call. Chains that begin after a restore have a suffix, such as `-e2-5f0c91ab`. */
            chain?: string;
            /** @description The objects that have changed. A long list continues in further records of the same revision. */
            changes?: components["schemas"]["AuditChange"][];
            /** @description The name of the caller's credential; empty if the caller had none. */
            credential?: string;
            credentialId?: string;
            /** @description The kind of access, a program or a path, or the reason for emergency access. */
            detail?: string;
            /**
             * Format: uint64
             * @description Its position in the chain, from 1.
             */
            number?: string;
            /** @description The object's name. In records of NovaCron 0.1.0: as the request has named it. */
            object?: string;
            objectId?: string;
            /** @description ISSUER/SUBJECT of a user who has signed in. */
            person?: string;
            project?: string;
            /**
             * Format: uint32
             * @description If not 0, the record stands for this many repetitions of an earlier one.
             */
            repeats?: number;
            /** @description The id in the request, if it is not `object_id`, such as that of a backup. */
            requestedId?: string;
            /** @description OK, REPEATED for a retry, or the reason of a refusal. */
            result?: string;
            /**
             * Format: uint64
             * @description The revision of the change, or of the state at the time of the access.
             */
            revision?: string;
        };
        /** @description The cluster's CA, and its rotation. */
        Authority: {
            /** @description The nodes that have not reached the step. */
            awaitedNodes?: string[];
            /** @description Whether that rotation waits only for CreateDataKey, whose caller gets the new recovery key, and then for ConfirmAuthority with `shown_data_key`. */
            awaitsDataKey?: boolean;
            /** @description Whether the caller has the credential of `novacron init`, which a rotation after a theft revokes. */
            callerIsInitial?: boolean;
            /** @description The CA certificate with which the nodes answer clients, PEM. */
            certificate?: string;
            /** @description Whether the rotation follows a theft. */
            compromised?: boolean;
            /** @description Everything that a node's disk opens and no rotation ends, each as an instruction for an admin. */
            exposed?: string[];
            /**
             * Format: date-time
             * @description When the old CA is dropped, RFC 3339; empty if an admin decides that.
             */
            finishAt?: string;
            /** @description During a rotation: the new one, PEM. */
            nextCertificate?: string;
            /** @description The rotation's operation; empty if there is none. */
            operation?: string;
            /** @description The credentials that it has revoked. */
            revokedCredentials?: string[];
            /** @description The secrets that a thief of the CA's key and of the state can read, such as `provider aws`. */
            secrets?: string[];
            /** @description trust, issue, wait or retire. */
            step?: string;
            /** @description The credentials with which no client has stored the new CA, as NAME or PROJECT/NAME. */
            uninformedCredentials?: string[];
        };
        /** @description The disks of a VM at one moment, in a store. It outlives the VM. */
        Backup: {
            /**
             * Format: uint64
             * @description The bytes by which its first store grew.
             */
            addedBytes?: string;
            copies?: components["schemas"]["BackupCopy"][];
            disks?: components["schemas"]["BackupDisk"][];
            /** Format: uint64 */
            etag?: string;
            /** @description Why it failed. */
            failure?: string;
            /** @description Whether another cluster or an earlier project has made it. Members of the project do not see it. */
            foreign?: boolean;
            /** @description Whether the file systems were frozen by the guest's agent. If not, the disks are as after a power failure. */
            frozen?: boolean;
            /** @description The fields with secrets that have a value and were left out, such as `spec.user_data`. */
            hidden?: string[];
            id?: string;
            /** @description The error of the last attempt, while its upload is retried. */
            message?: string;
            /** @description The operation, while it is uploading. */
            operation?: string;
            /** @description The policy that made it; empty if a user did. */
            policy?: string;
            project?: string;
            /** @description Whether neither its policy nor a user can delete it. */
            protected?: boolean;
            /**
             * Format: uint64
             * @description The bytes that were read from the disks and the image.
             */
            readBytes?: string;
            /**
             * Format: uint64
             * @description The size of all its disks, MiB.
             */
            sizeMib?: string;
            /** @description The VM's configuration at that moment. Absent in lists. */
            spec?: components["schemas"]["VmSpec"];
            /**
             * @description uploading, complete, failed, damaged, missing or deleting.
             * @enum {string}
             */
            state?: "uploading" | "complete" | "failed" | "damaged" | "missing" | "deleting";
            /**
             * Format: date-time
             * @description The moment that it preserves, RFC 3339.
             */
            takenAt?: string;
            /** @description Its latest boot test. */
            test?: components["schemas"]["BootTest"];
            /** @description The name of its VM. */
            vm?: string;
            /** @description Whether that VM still exists. */
            vmExists?: boolean;
            /** @description The id of its VM. A later VM can have the same name. */
            vmId?: string;
        };
        /** @description A backup in one store. */
        BackupCopy: {
            /**
             * @description uploading, copying, complete, damaged, deleting or missing.
             * @enum {string}
             */
            state?: "uploading" | "copying" | "complete" | "damaged" | "deleting" | "missing";
            store?: string;
        };
        /** @description A disk in a backup. */
        BackupDisk: {
            /** @description `root`, `disk-0`, or the name of a volume. */
            name?: string;
            /** @description Its directory in the restic snapshot. */
            path?: string;
            /** Format: uint32 */
            sizeMib?: number;
        };
        /** @description A file in a backup. All fields come from the guest. */
        BackupFile: {
            /** Format: uint32 */
            gid?: number;
            /**
             * @description file, directory, link or other.
             * @enum {string}
             */
            kind?: "file" | "directory" | "link" | "other";
            /**
             * Format: uint32
             * @description The permission bits.
             */
            mode?: number;
            /**
             * Format: date-time
             * @description RFC 3339.
             */
            modifiedAt?: string;
            /** @description Bytes that are not UTF-8 are replaced. Only the download of its directory has such a file. */
            name?: string;
            /** Format: uint64 */
            sizeBytes?: string;
            /** @description The target of a link. */
            target?: string;
            /** Format: uint32 */
            uid?: number;
        };
        /** @description A part of a listing or a download. Most messages have one field, and an empty one means that the work continues. */
        BackupFilesResponse: {
            /** @description Set in the last message. A stream without it is incomplete. */
            complete?: boolean;
            /**
             * Format: byte
             * @description The next bytes of a download.
             */
            data?: string;
            /** @description The next entries of a directory, by name. */
            files?: components["schemas"]["BackupFile"][];
            /** @description All file systems on the backup's disks. */
            filesystems?: components["schemas"]["BackupFilesystem"][];
            /** @description The file or directory at the path, after links. It comes first, with `filesystems`. */
            found?: components["schemas"]["BackupFile"];
            /**
             * Format: uint64
             * @description With `complete`: the number of entries that a listing has left out, after the first 10,000.
             */
            moreFiles?: string;
        };
        /** @description A file system in a backup. */
        BackupFilesystem: {
            /** @description Such as /dev/sda2 or /dev/vg/srv. The backup's first disk is /dev/sda. */
            device?: string;
            /** @description Its place in the tree of this request; empty if it has none. */
            mountPoint?: string;
            /** @description Why its files cannot be read, with the remedy; empty if they can. */
            problem?: string;
            /** @description Such as ext4 or ntfs. */
            type?: string;
        };
        /** @description When VMs are backed up, and how long their backups are kept. Without a store the policy takes snapshots instead. A VM has at most one policy with a store and one without: the one with the most labels; then one with a project before one without; then the first by name. A VM with the label `no-backup` has none. */
        BackupPolicy: {
            /**
             * Format: uint32
             * @description Maximum bandwidth of each backup, MiB/s; 0 for no limit.
             */
            bandwidthMibPerSecond?: number;
            /** @description A second store that gets a copy of each backup. */
            copyTo?: string;
            /**
             * Format: uint32
             * @description The age at which an alert fires, also if `max_age_seconds` is 0. Ignored in requests.
             */
            readonly effectiveMaxAgeSeconds?: number;
            /** Format: uint64 */
            readonly etag?: string;
            /**
             * Format: uint32
             * @description The interval; 0 for a day, or for a minute with `replica`.
             */
            everySeconds?: number;
            /** @description The times at which backups may begin, such as `22:00-06:00` or `sat 2-5`; empty for any time. */
            hours?: string;
            /** @description If absent: 7 days, 4 weeks and 6 months for backups, and the last 7 for snapshots. */
            keep?: components["schemas"]["Retention"];
            /**
             * Format: uint32
             * @description All backups that it has made of a deleted VM expire when the newest has this age; 0 for never.
             */
            keepDeletedSeconds?: number;
            /** @description It applies to VMs that have all these labels. */
            labels?: {
                [key: string]: string;
            };
            /**
             * Format: uint32
             * @description The age of a VM's newest backup at which an alert fires; 0 for twice the interval, plus the time outside `hours`.
             */
            maxAgeSeconds?: number;
            /** @description Fail if the guest's agent cannot freeze the file systems. */
            mustFreeze?: boolean;
            name?: string;
            /** @description While it is paused, it makes, tests and expires nothing. Alerts about old backups still fire. */
            paused?: boolean;
            /** @description It applies to VMs of this project; empty for all projects. */
            project?: string;
            /** @description Keep a replica on another host, instead of backups or snapshots. Only every_seconds, max_age_seconds and bandwidth_mib_per_second apply then. A VM can have such a policy besides the two others. */
            replica?: boolean;
            /** @description Disks to leave out of backups: `root`, `disk-0`, or names of volumes. */
            skipDisks?: string[];
            /** @description The store for backups; empty for snapshots. */
            store?: string;
            /** @description A test passes if the guest's agent responds, or its serial console shows this text; empty for `login:`. */
            testConsoleText?: string;
            /**
             * Format: uint32
             * @description The interval at which each VM's newest backup is booted as a test; 0 for never.
             */
            testEverySeconds?: number;
            /**
             * Format: uint32
             * @description The time that the guest has for that; 0 for 600.
             */
            testTimeoutSeconds?: number;
            /** @description The time zone of `hours` and of the days in `keep`, such as Europe/Berlin; empty for UTC. */
            timeZone?: string;
            /**
             * Format: uint64
             * @description The number of VMs to which it applies. Ignored in requests.
             */
            readonly vms?: string;
        };
        /** @description How well a VM is backed up. */
        BackupStatus: {
            /** @description The last 14 days in its policy's time zone, oldest first, each as `none`, `failed`, `backed_up` or `tested`. */
            days?: string[];
            /** @description Whether the file systems were frozen for its newest complete backup. */
            frozen?: boolean;
            /** @description The reason for any state but `recent`, with the remedy if there is one. */
            message?: string;
            /**
             * Format: date-time
             * @description The time of that backup, RFC 3339.
             */
            newestAt?: string;
            /** @description The id of its newest complete backup. */
            newestBackup?: string;
            /** @description Its policy with a store, if it has one. */
            policy?: string;
            project?: string;
            /**
             * @description missing, failed_test, pending, recent or exempt. `missing`: it has no recent backup. `pending`: it is new, and waits for its first.
             * @enum {string}
             */
            state?: "missing" | "failed_test" | "pending" | "recent" | "exempt";
            /**
             * Format: date-time
             * @description When one of its backups last passed a boot test, RFC 3339.
             */
            testedAt?: string;
            /** @description The VM's name. */
            vm?: string;
        };
        BeginDeviceSignInRequest: {
            issuer?: string;
            /** @description As in BeginSignIn. */
            project?: string;
        };
        BeginDeviceSignInResponse: {
            /** @description The same page with the code in its address; empty if the issuer has none. */
            completeUrl?: string;
            /**
             * Format: uint32
             * @description When the code expires.
             */
            expiresInSeconds?: number;
            /**
             * Format: uint32
             * @description How often to call FinishDeviceSignIn.
             */
            intervalSeconds?: number;
            /** @description For FinishDeviceSignIn. */
            ticket?: string;
            /** @description The page on which to enter the code, in any browser. */
            url?: string;
            userCode?: string;
        };
        BeginSignInRequest: {
            issuer?: string;
            /** @description The origin of the calling page, such as `https://n1:7400`. The issuer sends the browser back to `/signed-in` there. */
            origin?: string;
            /** @description The only project to get a role in. Empty for the whole cluster or, for a user without a cluster role, their project. */
            project?: string;
        };
        BeginSignInResponse: {
            /** @description The issuer's page, for the browser to open. */
            url?: string;
        };
        /** @description A range of a disk. */
        BlockExtent: {
            /** Format: uint32 */
            length?: number;
            /** Format: uint64 */
            offset?: string;
            /** @description Whether it reads as zeros. */
            zero?: boolean;
        };
        /** @description A test of a backup: a temporary VM without a network is restored from it, and must respond. */
        BootTest: {
            /**
             * Format: date-time
             * @description RFC 3339.
             */
            begunAt?: string;
            /** @description Why it did not pass. */
            message?: string;
            /**
             * @description running, passed, failed or inconclusive.
             * @enum {string}
             */
            result?: "running" | "passed" | "failed" | "inconclusive";
            /** @description The name of its VM, while it is running. */
            vm?: string;
        };
        /** @description A monthly budget, and its use by rented machines with their disks and addresses. Own hosts and traffic do not count. Amounts are millionths of the cluster's currency; months are those of UTC. */
        Budget: {
            /**
             * Format: uint64
             * @description The most that may be spent in each month; absent if there is no limit.
             */
            budgetMicros?: string;
            /** @description The cluster's currency, such as EUR. */
            currency?: string;
            /**
             * Format: date-time
             * @description The end of this month, RFC 3339.
             */
            endsAt?: string;
            /** @description The current month: `2026-12`. */
            month?: string;
            /** @description The project whose budget it is; empty for a provider's. */
            project?: string;
            /** @description The provider whose budget it is; empty for a project's. */
            provider?: string;
            /**
             * Format: uint64
             * @description The cost so far in this month.
             */
            spentMicros?: string;
            /**
             * Format: uint64
             * @description The cost so far, plus that of the present machines until their VMs expire or the month ends. A stopped machine counts in full, because it may start again. A machine is rented only if this stays within the budget.
             */
            takenMicros?: string;
            /**
             * Format: uint64
             * @description The cost of the present machines in the next month, which counts as 31 days. It must stay within the budget too.
             */
            takenNextMonthMicros?: string;
        };
        /** @description Sets or removes a monthly budget. */
        BudgetChange: {
            /**
             * Format: uint64
             * @description Millionths of the cluster's currency; absent to remove the budget. 0 allows no renting. A budget below what is taken is accepted: nothing is stopped, and nothing more is rented.
             */
            budgetMicros?: string;
        };
        CancelOperationRequest: {
            mutation?: components["schemas"]["Mutation"];
            operation?: string;
        };
        CancelRecoveryRequest: {
            mutation?: components["schemas"]["Mutation"];
            /** Format: uint32 */
            number?: number;
        };
        CancelStandbyRequest: {
            mutation?: components["schemas"]["Mutation"];
            project?: string;
        };
        /** @description When the cluster's own hosts and pools will be full. */
        CapacityForecast: {
            /**
             * Format: uint64
             * @description Unix seconds.
             */
            at: string;
            /**
             * Format: uint64
             * @description When there will be a forecast, Unix seconds; 0 if there is one.
             */
            availableAt?: string;
            /**
             * Format: uint32
             * @description The number of days on which the growth is based.
             */
            historyDays?: number;
            /**
             * Format: uint32
             * @description The number of hosts, with the changes of the request, including those in reserve.
             */
            hosts?: number;
            /** @description The host whose size added hosts have; empty if the cluster has no hosts of its own. */
            likeHost?: string;
            /** Format: uint32 */
            reserveHosts?: number;
            /** @description Memory, CPUs, disk on hosts, then the pools by name. */
            resources?: components["schemas"]["ResourceCapacity"][];
            /** @description Nodes that did not respond; their hosts are missing from `busy_percent`. */
            silent?: string[];
            /**
             * Format: uint32
             * @description How many of the added VMs would find no host with enough free capacity now.
             */
            unplaceableVms?: number;
        };
        CaptureImageRequest: {
            /** @description As in Mutation. */
            acceptLosses?: string[];
            /** @description The new image's name. */
            name?: string;
            /** @description The VM's project, which gets the image. */
            project?: string;
            /** @description Name or id of the VM. */
            vm?: string;
        };
        /** @description The progress of CaptureImage. */
        CaptureImageResponse: {
            /**
             * Format: uint64
             * @description How far the disk has been read, bytes.
             */
            doneBytes?: string;
            /** @description The new image's id. Only the last message has it. */
            image?: string;
            /**
             * Format: uint64
             * @description The disk's size, bytes.
             */
            totalBytes?: string;
        };
        /** @description A changed object, as it was after the change. */
        Change: {
            alert?: components["schemas"]["Alert"];
            /** @description The requester: the name of a credential, or `node NAME` for what a node did by itself. */
            by?: string;
            /** @description Whether it was removed; then the object itself is not given. */
            deleted?: boolean;
            host?: components["schemas"]["Host"];
            /** @description The host before this change, likewise. */
            hostBefore?: components["schemas"]["Host"];
            image?: components["schemas"]["Image"];
            /** @description Equals `key` in the outcome of the request. The same as `object`, except that a snapshot, lock or member has only its own name here, and an alert that of its rule. */
            key?: string;
            /**
             * @description project, node, token, credential, session, issuer, member, setting, migration policy, alert rule, alert, silence, image, data key, provider, region, currency, host, vm, volume, snapshot, operation, lock, host price, power price, territory, location, store, backup policy, backup, deleted vm, network, host link, firewall, address pool, address, vm group, replica, advice, advice plan, commitment, standby, cloud migration, rotation, maintenance, shutdown, rented host, recovery, receiver or pool. A change of a VM's instance is a change of the VM. Bills and savings have no events.
             * @enum {string}
             */
            kind: "project" | "node" | "token" | "credential" | "session" | "issuer" | "member" | "setting" | "migration policy" | "alert rule" | "alert" | "silence" | "image" | "data key" | "provider" | "region" | "currency" | "host" | "vm" | "volume" | "snapshot" | "operation" | "lock" | "host price" | "power price" | "territory" | "location" | "store" | "backup policy" | "backup" | "deleted vm" | "network" | "host link" | "firewall" | "address pool" | "address" | "vm group" | "replica" | "advice" | "advice plan" | "commitment" | "standby" | "cloud migration" | "rotation" | "maintenance" | "shutdown" | "rented host" | "recovery" | "receiver" | "pool";
            lock?: components["schemas"]["Lock"];
            /** @description The object's name. For a deleted object it is known only while older events with the name are kept. An operation has the name of its VM or host. */
            name?: string;
            /** @description Its id or, where the name is the identity, its name. */
            object: string;
            operation?: components["schemas"]["Operation"];
            /** @description The project it belongs to; empty for objects of the cluster. */
            project?: string;
            /** @description The type of change: `created`, `changed`, `deleted`, `set`, `revoked`, `used`, `joined`, `kept`, `purged`, `credentials replaced`. For an operation, its status; for an alert, its state. */
            verb: string;
            /** @description Also absent if the VM has been removed since. A watch of one project does not get such a change. */
            vm?: components["schemas"]["Vm"];
            /** @description The VM before this change, also if the change deleted it. Only with `before` in ListEventsRequest, and while the VM's previous event is kept. */
            vmBefore?: components["schemas"]["Vm"];
        };
        CheckCredentialResponse: {
            allowed?: boolean;
            reason?: string;
        };
        CheckGuestAccessResponse: Record<string, never>;
        CheckTermsRequest: {
            project?: string;
            /** @description By the VM's id: its term in the caller's cluster, where it is active. At most 1,000. */
            terms?: {
                [key: string]: string;
            };
        };
        CheckTermsResponse: {
            /** @description By id: the VMs that are active here too, or were taken over here in a later term. */
            vms?: {
                [key: string]: components["schemas"]["IncomingVm"];
            };
        };
        /** @description The options of a migration to or from a cloud. */
        CloudOptions: {
            /**
             * Format: date-time
             * @description The earliest time for the cut-over, RFC 3339, within 7 days; empty for as soon as the disk is copied.
             */
            at?: string;
            /** @description The check that the guest must pass at the target, or the VM returns: `tcp:PORT` or `http:PORT/PATH`. Empty for none. */
            check?: string;
            /** @description The image from which the target is created, before its disk is overwritten; empty for that of the VM. */
            image?: string;
            /** @description Give the VM's only NIC to its successor, with its address, published ports and external address. Otherwise the successor is on `nat`. Absent: true for a VM that is on a network and may be rented, except in a test. */
            keepNic?: boolean;
            /** @description The limits for the rented machine, without the provider. A price of 0 is the project's limit for one VM. */
            rent?: components["schemas"]["Rent"];
            /** @description Only boot a copy at the target, check it and delete it. The VM keeps running. */
            test?: boolean;
            /**
             * Format: uint32
             * @description The time in which it must pass; 0 for 5 minutes.
             */
            timeoutSeconds?: number;
            /** @description `HOST:PORT` at which rented machines reach one node's API; empty for the address of the node that gets this request. */
            via?: string;
        };
        Cluster: {
            /** @description The shutdown, maintenance and rotation of the CA that have not ended. */
            activities?: components["schemas"]["Activity"][];
            /** @description The node that responded. */
            answeredBy: string;
            /** @description The CA certificates that a client should trust, PEM. There are two while the CA is rotated. */
            authorities?: string[];
            /** @description The sums over the cluster's own hosts, as GetCapacityForecast has them. */
            capacity?: components["schemas"]["ClusterCapacity"];
            /** @description Hash of the history up to this revision, the same on all nodes. */
            chain?: string;
            /** @description Whether the fields that only the leader knows are set: losable, and silent_ms and behind of each node. The leader is asked unless the request accepts an older response. */
            fromLeader?: boolean;
            /** @description Hosts of the responding node whose guard ends guests when the lease is not renewed. */
            guardedHosts?: components["schemas"]["GuardedHost"][];
            /**
             * Format: uint32
             * @description The cluster's own hosts, without the zones of providers.
             */
            hosts?: number;
            /**
             * Format: uint32
             * @description Hosts that sleep. They are neither ready nor lost.
             */
            hostsAsleep?: number;
            /**
             * Format: uint32
             * @description Hosts that are ready.
             */
            hostsReady?: number;
            id: string;
            /** @description The leader's name; empty if there is none. */
            leader?: string;
            /**
             * Format: uint32
             * @description How many more voters can be lost before the cluster loses its quorum. Valid only with from_leader.
             */
            losable?: number;
            name: string;
            nodes?: components["schemas"]["Node"][];
            /** Format: uint32 */
            openOperations?: number;
            /** Format: uint32 */
            protocolVersion?: number;
            /** @description The receivers of alerts that did not accept this leader's last notification, each with the reason. Valid only with from_leader. It also has the failing receivers of the audit trail; see the problems of each node. */
            receiverFailures?: {
                [key: string]: string;
            };
            /**
             * Format: uint64
             * @description The revision of this response.
             */
            revision: string;
            /** Format: uint64 */
            term?: string;
            /** Format: uint32 */
            vms?: number;
            /**
             * Format: uint32
             * @description The zones of providers, in which machines are rented.
             */
            zones?: number;
            /**
             * Format: uint32
             * @description Zones that are ready.
             */
            zonesReady?: number;
        };
        /** @description A backup of a cluster's state and images in a store. */
        ClusterBackup: {
            /** @description Whether another cluster has made it. */
            foreign?: boolean;
            id?: string;
            /** @description complete, damaged, deleting or missing. */
            state?: string;
            /**
             * Format: date-time
             * @description RFC 3339.
             */
            takenAt?: string;
        };
        /** @description The capacity of the cluster's own hosts, without rented ones. */
        ClusterCapacity: {
            /** @description What VMs have been given. */
            allocated?: components["schemas"]["Amounts"];
            /** @description The most that VMs can be given, with overcommit, and without the failover reserve. A host that takes no new VMs counts only with what is allocated on it. */
            bookable?: components["schemas"]["Amounts"];
            /**
             * Format: uint32
             * @description The number of hosts that take no new VMs.
             */
            closedHosts?: number;
            /** @description Their hardware. */
            physical?: components["schemas"]["Amounts"];
            /**
             * Format: uint32
             * @description The number of hosts whose capacity is reserved for failovers.
             */
            reserveHosts?: number;
        };
        /** @description CPUs of a machine family that are paid for whether or not they are used, such as reserved instances. */
        Commitment: {
            /** @description Such as m7i. */
            family: string;
            /** @description `PROVIDER/REGION/FAMILY`. */
            readonly name: string;
            /** @description The provider's name. */
            provider: string;
            region: string;
            /**
             * Format: date-time
             * @description RFC 3339.
             */
            until: string;
            /**
             * Format: uint32
             * @description The virtual CPUs of the family's machines that are rented in the region. It can exceed vcpus.
             */
            readonly usedVcpus?: number;
            /**
             * Format: uint32
             * @description The virtual CPUs that are paid for.
             */
            vcpus?: number;
        };
        ComparePricesResponse: {
            /** @description The cluster's currency, such as EUR. */
            currency: string;
            /** @description The places without a quote, each with the reason: `hetzner/eu-central: without known prices`. */
            omitted?: string[];
            /** @description The cheapest first. */
            quotes?: components["schemas"]["Quote"][];
        };
        ConfirmAuthorityRequest: {
            mutation?: components["schemas"]["Mutation"];
            /**
             * Format: uint32
             * @description After a theft: confirms instead that an admin has the recovery key of the data key with this version. Only for admins of the cluster.
             */
            shownDataKey?: number;
        };
        ConfirmHostDeadRequest: {
            /** @description Name or id. */
            host?: string;
            mutation?: components["schemas"]["Mutation"];
        };
        ConfirmProviderRequest: {
            mutation?: components["schemas"]["Mutation"];
            /** @description Name or id. */
            provider?: string;
        };
        ConfirmStandbyRequest: {
            mutation?: components["schemas"]["Mutation"];
            project?: string;
        };
        ConfirmStoreRequest: {
            mutation?: components["schemas"]["Mutation"];
            /** @description The store's name. */
            store?: string;
        };
        /** @description One condition for a connection. */
        ConnectionCheck: {
            /**
             * @description yes, unknown or no: whether it holds.
             * @enum {string}
             */
            answer: "yes" | "unknown" | "no";
            /** @description A sentence without a full stop. */
            reason: string;
            /** @description The condition, such as `firewall of db`. */
            subject: string;
        };
        /** @description Whether a new connection reaches a VM. The guests' own firewalls and services are not known. */
        ConnectionExplanation: {
            /**
             * @description yes, unknown or no: the worst answer of the checks.
             * @enum {string}
             */
            answer: "yes" | "unknown" | "no";
            /** @description The conditions, in the order in which a packet meets them. Only callers with a role in the whole cluster get the names of hosts. */
            checks?: components["schemas"]["ConnectionCheck"][];
            /** @description The server's address, likewise. */
            destination?: string;
            /** @description The deciding reason, as a sentence without a full stop. */
            sentence: string;
            /** @description The client's address as the server sees it; empty if no network connects them. */
            source?: string;
        };
        ConsoleLog: {
            /**
             * Format: uint64
             * @description The offset of the next request.
             */
            nextOffset?: string;
            /** @description Output of the guest's serial console. Bytes that are not UTF-8 are replaced. */
            text?: string;
        };
        ConvertNatRequest: {
            mutation?: components["schemas"]["Mutation"];
            project?: string;
        };
        /** @description The effect of a conversion on one VM. */
        ConvertedVm: {
            /** @description The addresses that its guest has now. A converted VM gets new ones on `nat`. */
            addresses?: string[];
            /**
             * @description at_once, at_restart or stays. at_once: it has no guest, and starts on the network. at_restart: its guest stays on the host's NAT until it is stopped and started. stays: it is left out, and no longer reaches the converted VMs.
             * @enum {string}
             */
            effect: "at_once" | "at_restart" | "stays";
            /** @description Whether it is converted and has a network configuration of its own, which may name addresses that end. */
            hasNetworkConfig?: boolean;
            /** @description Why it stays. */
            reason?: string;
            /** @description The VM's name. */
            vm: string;
        };
        CopyProgress: {
            /**
             * Format: uint32
             * @description The maximum downtime: as requested, or more if the copy made no progress.
             */
            allowedDowntimeMs?: number;
            /**
             * Format: uint64
             * @description How fast the guest writes, bytes/s.
             */
            dirtyBytesPerSecond?: string;
            /**
             * Format: uint32
             * @description The downtime if the guest were switched to the target now.
             */
            expectedDowntimeMs?: number;
            /** Format: uint64 */
            remainingBytes?: string;
            /**
             * Format: uint32
             * @description Passes over the guest's memory.
             */
            rounds?: number;
            /**
             * Format: uint64
             * @description Memory and disks. It grows while the guest writes.
             */
            totalBytes?: string;
        };
        /** @description A price for a machine type that overrides the provider's list price. */
        CorrectedPrice: {
            /** @description The provider's name for it: `m7i.large`. */
            machine?: string;
            /**
             * Format: uint64
             * @description Millionths of the cluster's currency per hour.
             */
            priceMicrosPerHour?: string;
            region?: string;
        };
        /** @description The costs of one group. Only the fields that the rows are grouped by name it. Amounts are millionths of the cluster's currency. */
        Cost: {
            /** @description For a project or a provider in the current month: its budget, and what is taken. */
            budget?: components["schemas"]["Budget"];
            /** @description The cost so far on each day of the month, if days were asked for. */
            dayMicros?: string[];
            /** @description Whether the project was deleted. */
            deleted?: boolean;
            /** @description The cost that is still expected on each day, likewise. */
            expectedDayMicros?: string[];
            /**
             * Format: uint64
             * @description The total at the end of the month, if the VMs stay as they are.
             */
            expectedMicros?: string;
            /** @description The project's cost label; empty for VMs without it. */
            labelKey?: string;
            /** @description The label's value. After 100 values in a month, a project's further ones are `other`. */
            labelValue?: string;
            /**
             * Format: uint64
             * @description The current price of the VM.
             */
            microsPerHour?: string;
            /**
             * Format: uint64
             * @description The cost of own hosts so far.
             */
            ownMicros?: string;
            /** @description The project; empty for the unused part of own hosts. */
            project?: string;
            /** @description The provider's name; empty for own hosts. */
            provider?: string;
            /** @description The provider's region, or the label `region` of own hosts. Rows by region name the provider too. */
            region?: string;
            /**
             * Format: uint64
             * @description The cost of rented machines so far, with their disks and addresses.
             */
            rentedMicros?: string;
            /**
             * Format: uint64
             * @description The sum of both.
             */
            totalMicros?: string;
            /** @description Whether it is the part of own hosts that is not allocated to VMs. Every grouping has a separate row for it. */
            unused?: boolean;
            /** @description The VM's name. Its row has only micros_per_hour, because bills are not kept by VM. */
            vm?: string;
        };
        CreateAddressRequest: {
            /** @description An address of the pool; empty for the lowest free one. */
            ip?: string;
            mutation?: components["schemas"]["Mutation"];
            name: string;
            /** @description The address pool's name. */
            pool?: string;
            /** @description Empty for `default` or, with the credential of a project, for that one. */
            project?: string;
            /** @description Name or id of the VM that it leads to; empty for none. */
            vm?: string;
        };
        CreateBackupRequest: {
            /** @description Fail if the guest's agent cannot freeze the file systems. */
            mustFreeze?: boolean;
            mutation?: components["schemas"]["Mutation"];
            project?: string;
            /** @description Empty for the store of the VM's policy, or else the only one. Members of a project can use only the former. */
            store?: string;
            /** @description Name or id of the VM. */
            vm?: string;
        };
        CreateCredentialRequest: {
            /** @description Return a link instead of the secret. It gives the secret to the first who opens it, within 7 days. */
            invite?: boolean;
            /** @description With a list of actions: it sees only the VMs with all these labels. */
            labels?: {
                [key: string]: string;
            };
            mutation?: components["schemas"]["Mutation"];
            name: string;
            /** @description A limit. `load:GROUP`: it may only post the load of that VM group of the project. A list such as `power,console`: it sees nothing but VMs, and may take only these actions: view, power, console, exec, snapshot, backup or restore. Leave `role` empty with a limit. */
            only?: string;
            /** @description The only project in which it holds the role: it is then a service account of the project, and sees nothing else. Empty for the scope of the caller's own credential. */
            project?: string;
            /** @description It is to take the place of the caller's, which must be that of `novacron init`: it never expires, and each theft revokes it, except one that it reports with `replaces_initial`. */
            replacesInitial?: boolean;
            /**
             * @description viewer, operator or admin.
             * @enum {string}
             */
            role?: "viewer" | "operator" | "admin";
            /**
             * Format: uint32
             * @description Seconds until it expires; 0 for 90 days.
             */
            ttlSeconds?: number;
        };
        CreateCredentialResponse: {
            /** @description The secret, for `Authorization: Bearer …`. It is returned only here: the cluster keeps a hash. */
            bearer?: string;
            /** @description With `invite`: the dashboard's address on this node, with the invitation. It is returned only here. */
            link?: string;
            outcome?: components["schemas"]["Outcome"];
        };
        CreateDataKeyRequest: {
            /** @description If secrets are locked and the recovery key is lost: discard them. They have to be entered again. */
            discardSecrets?: boolean;
            mutation?: components["schemas"]["Mutation"];
            /**
             * Format: uint32
             * @description The version of the key that the new one replaces; 0 for the first.
             */
            replaces?: number;
        };
        CreateDataKeyResponse: {
            outcome?: components["schemas"]["Outcome"];
            /** @description Needed to use the secrets of a backup that has this data key. It is returned only here. */
            recoveryKey?: string;
        };
        CreateEmergencyCredentialRequest: {
            /** @description The proof that `novacron node emergency-access` creates on a node. It includes the reason. */
            proof?: string;
        };
        CreateFirewallRequest: {
            mutation?: components["schemas"]["Mutation"];
            name: string;
            /** @description Empty for `default` or, with the credential of a project, for that one. */
            project?: string;
            spec?: components["schemas"]["FirewallSpec"];
        };
        CreateImageRequest: {
            /** @description Files that a node already has, from UploadImageFile. None for an image that only simulated hosts use. */
            files?: components["schemas"]["ImageFile"][];
            /** @description The node that has the files: the response of UploadImageFile names it. */
            holder?: string;
            mutation?: components["schemas"]["Mutation"];
            name: string;
            /** @description Where it came from, as a note for users. */
            origin?: string;
            /** @description As in Image; empty for linux. */
            os?: string;
            /** @description The only project that may use it. Empty for all projects or, with the credential of a project, for that one. */
            project?: string;
        };
        CreateIssuerRequest: {
            clientId?: string;
            /** @description Empty for a public client. */
            clientSecret?: string;
            /** @description Empty for `groups`. */
            groupsClaim?: string;
            mutation?: components["schemas"]["Mutation"];
            name: string;
            /** @description Absent for `profile`. */
            scopes?: string;
            /** @description Its issuer identifier: where `/.well-known/openid-configuration` is found. */
            url?: string;
        };
        CreateNetworkRequest: {
            /** @description The /64 of a private network; empty for one that the cluster chooses. */
            ipv6?: string;
            mutation?: components["schemas"]["Mutation"];
            name: string;
            /** @description Its first IPv4 prefix, /16 to /29, such as 10.1.0.0/24; empty for one that the cluster chooses. */
            prefix?: string;
            /** @description Give it no way in or out. Its prefixes may then equal those of other networks. */
            private?: boolean;
            /** @description Empty for `default` or, with the credential of a project, for that one. */
            project?: string;
            /** @description As in Network. */
            routed?: string[];
            /** @description Make it a VLAN, without any of the other choices. It needs the role admin in the whole cluster. */
            vlan?: components["schemas"]["Vlan"];
        };
        CreatePoolRequest: {
            location?: string;
            mutation?: components["schemas"]["Mutation"];
            name: string;
            onlyHosts?: string[];
        };
        CreateProjectRequest: {
            mutation?: components["schemas"]["Mutation"];
            name: string;
        };
        CreateProviderRequest: {
            /**
             * Format: byte
             * @description The file with the credentials, as the vendor hands it out: AWS' credentials file, clouds.yaml, openrc, or an access file of NovaCron. It is stored encrypted and never returned.
             */
            credentials?: string;
            /** @description The URL of its API; empty for the vendor's own. */
            endpoint?: string;
            /** @description aws, azure, google, hetzner, openstack, proxmox, novacron or simulator. */
            kind?: string;
            mutation?: components["schemas"]["Mutation"];
            name: string;
            /** @description Whether nodes log in with the role of the machine that they run on, instead of `credentials`. */
            nodeRole?: boolean;
            /** @description Options by `NAME`, or by `REGION/NAME` for one region: `network`, `subnet`, `security-groups`, `public-address`, `floating-network`, `routed`, `vlan`, `proxy`, `metadata-address` and `endpoint.SERVICE`. One that the kind lacks is refused. */
            options?: {
                [key: string]: string;
            };
            /**
             * Format: uint64
             * @description The most that all rented machines may cost together, millionths of the cluster's currency per hour.
             */
            priceMaxMicrosPerHour?: string;
            /** @description The profile or cloud to use, if the file has several. */
            profile?: string;
            /**
             * Format: byte
             * @description The password of the user in the option `proxy`. It is stored encrypted and never returned.
             */
            proxyPassword?: string;
            /** @description The regions to use; empty for the one in the credentials. */
            regions?: string[];
            /**
             * Format: uint32
             * @description The most virtual CPUs that may be rented at one time.
             */
            vcpusMax?: number;
        };
        CreateReceiverRequest: {
            /** @description For a webhook or an Alertmanager: sent as `Authorization: Bearer`. */
            bearerToken?: string;
            caPem?: string;
            from?: string;
            kind?: string;
            /** @description Empty for `info`. */
            minSeverity?: string;
            mutation?: components["schemas"]["Mutation"];
            name: string;
            /** @description The password of `user`. */
            password?: string;
            to?: string[];
            /** @description For mail `smtp://HOST:587` (STARTTLS), `smtps://HOST:465` (TLS) or `smtp+plain://HOST:25`. For a webhook its whole URL, and for an Alertmanager its URL without `/api/v2/alerts`. */
            url?: string;
            user?: string;
        };
        CreateSessionCodeRequest: Record<string, never>;
        CreateSessionRequest: {
            /** @description A credential, or a code from CreateSessionCode. */
            secret?: string;
        };
        CreateSnapshotRequest: {
            /** @description Fail if the guest's agent cannot freeze the file systems. Without it, the snapshot is taken anyway. */
            mustFreeze?: boolean;
            mutation?: components["schemas"]["Mutation"];
            /** @description The new snapshot's name. */
            name: string;
            project?: string;
            /** @description Name or id of the VM. */
            vm?: string;
            /** @description Save the memory of the running guest too, in a volume of about twice its size. */
            withMemory?: boolean;
        };
        CreateStoreRequest: {
            /** @description See Store.append_only. */
            appendOnly?: boolean;
            /** @description See Store.as_of. It implies `existing`. */
            asOf?: string;
            /** @description Fail if the address has no repository, instead of creating one. */
            existing?: boolean;
            /** @description See Store.labels. */
            labels?: {
                [key: string]: string;
            };
            /**
             * Format: uint32
             * @description See Store.max_uploads.
             */
            maxUploads?: number;
            mutation?: components["schemas"]["Mutation"];
            /** @description The new store's name. */
            name: string;
            /** @description Do not back up the cluster to it every day. */
            noClusterBackups?: boolean;
            /** @description See Store.object_lock. If absent, it is on for a bucket with such a retention, unless `as_of` is set. */
            objectLock?: boolean;
            /** @description The password of the repository, and the credentials for its server. */
            secret?: components["schemas"]["StoreSecret"];
            /** @description See Store.url. */
            url?: string;
        };
        CreateTicketRequest: {
            project?: string;
            /** @description console or screen: what the ticket is for. */
            to?: string;
            /** @description Name or id. */
            vm?: string;
        };
        CreateTokenRequest: {
            mutation?: components["schemas"]["Mutation"];
            /** @description The name that the joining node must have; empty for any. */
            node?: string;
            /**
             * Format: uint32
             * @description Seconds until it expires; 0 for 15 minutes, at most a day.
             */
            ttlSeconds?: number;
        };
        CreateTokenResponse: {
            outcome?: components["schemas"]["Outcome"];
            /** @description The secret, for `novacron join`. It is returned only here: the cluster keeps a hash. */
            token?: string;
        };
        CreateVmGroupRequest: {
            mutation?: components["schemas"]["Mutation"];
            /** @description The new group's name. Its VMs are named `NAME-SUFFIX`. */
            name: string;
            /** @description Empty for `default` or, with the credential of a project, for that one. */
            project?: string;
            spec?: components["schemas"]["VmGroupSpec"];
        };
        CreateVmRequest: {
            /** @description The caller writes its disks with WriteBlocks, and then calls ActivateVm. Until then the VM is passive. The spec has the image `empty`, and the sizes of all disks. */
            awaitsBlocks?: boolean;
            /** @description The images that the first of the spec's further disks are copies of. They can be deleted once the VM is created. */
            diskImages?: string[];
            /** @description A snapshot to create its disks from, instead of the image. Without a spec, the VM gets the snapshot's. It runs on the host of the snapshot's VM or, if the disks are in a pool, on any host with that pool. Volumes are not copied. It does not inherit `until`, fixed addresses or published ports. Unless a spec names others, it gets the countries, agreements and round trips that the snapshot's VM has now. */
            from?: components["schemas"]["SnapshotOfVm"];
            /** @description Names of RBD images in the pool of the spec that a stopped VM of another system has, such as Proxmox VE or OpenStack: that of the root disk, then one for each further disk. The VM gets clones of them, so nothing is copied. The spec names no image, and its sizes are at least those of these images. It needs the role admin in the whole cluster. */
            importDisks?: string[];
            mutation?: components["schemas"]["Mutation"];
            /** @description The new VM's name. */
            name: string;
            /** @description Empty for `default` or, with the credential of a project, for that one. */
            project?: string;
            /** @description The new VM's configuration. */
            spec?: components["schemas"]["VmSpec"];
            /** @description Create it without starting it. */
            stopped?: boolean;
        };
        CreateVolumeRequest: {
            /** @description Delete it with the VM that has it. */
            deleteWithVm?: boolean;
            /** @description Encrypt it. The cluster needs a data key. */
            encrypt?: boolean;
            mutation?: components["schemas"]["Mutation"];
            name: string;
            /** @description A storage pool, so that VMs on any host with that pool can have it. Empty for a volume on the host of the first VM that has it. */
            pool?: string;
            /** @description Empty for `default` or, with the credential of a project, for that one. */
            project?: string;
            /**
             * Format: uint32
             * @description Size, MiB.
             */
            sizeMib?: number;
        };
        /** @description A bearer credential. */
        Credential: {
            /** @description For emergency access: the reason that was given. */
            readonly emergency?: string;
            /**
             * Format: date-time
             * @description RFC 3339; empty for never.
             */
            readonly expiresAt?: string;
            readonly id: string;
            /**
             * Format: date-time
             * @description The end of its invitation, RFC 3339; empty if it has none, or that was accepted.
             */
            readonly invitedUntil?: string;
            /** @description The issuer, if the credential was created by a sign-in. */
            readonly issuer?: string;
            /** @description With a list of actions in `only`: the labels of the VMs that it sees. */
            labels?: {
                [key: string]: string;
            };
            name: string;
            /** @description Its limit, as in CreateCredential; empty if it may do all that its role allows. */
            only?: string;
            /** @description The only project in which it holds the role; empty for the whole cluster. */
            project?: string;
            readonly revoked?: boolean;
            /**
             * @description viewer, operator or admin.
             * @enum {string}
             */
            role: "viewer" | "operator" | "admin";
            /** @description The user's subject (`sub`) at that issuer. */
            readonly subject?: string;
        };
        /** @description The currency of all prices and limits in the cluster. */
        Currency: {
            /** @description Its code by ISO 4217, such as EUR. */
            code?: string;
            /**
             * Format: uint64
             * @description The price of one US dollar, millionths of the currency. Providers' list prices are in US dollars.
             */
            dollarMicros?: string;
            /**
             * Format: date-time
             * @description When that was set, RFC 3339; empty if it never was.
             */
            ratedAt?: string;
        };
        /** @description The key with which the cluster encrypts secrets, such as the credentials of providers. */
        DataKey: {
            /**
             * Format: date-time
             * @description When it was created, RFC 3339.
             */
            createdAt?: string;
            /** @description The owners of secrets that were discarded and must be entered again, such as `store nas`. */
            discarded?: string[];
            /**
             * Format: uint32
             * @description Secrets that are encrypted with it.
             */
            secrets?: number;
            /** @description missing, ready or locked. missing: create it before the first secret. locked: the cluster was restored from a backup; UnlockSecrets makes its secrets usable. */
            status?: string;
            /**
             * Format: uint32
             * @description 1 for the first key, and one more for each that replaced it; 0 if there is none.
             */
            version?: number;
        };
        DeleteOrphanResponse: Record<string, never>;
        DeleteOrphanedDiskResponse: Record<string, never>;
        DeleteSessionResponse: Record<string, never>;
        /** @description A VM that was deleted, and can be brought back. It counts in no quota, and its name is free. */
        DeletedVm: {
            /**
             * Format: date-time
             * @description RFC 3339.
             */
            deletedAt?: string;
            /**
             * Format: uint64
             * @description How long it is kept, seconds. It is purged earlier if its space, image, host or project is needed or deleted.
             */
            expiresInSeconds?: string;
            /** @description Whether its guest was found running after that restore or recovery. It cannot be purged until it is undeleted. */
            foundRunning?: boolean;
            /** @description The id that the VM had, and gets again. */
            id?: string;
            /** @description Why a place with its disks or backups no longer meets its rules for countries or agreements; empty if all do. */
            misplacement?: string;
            name?: string;
            /** @description Whether it stays until a user purges it, because the cluster was restored or recovered after its deletion. Then expires_in_seconds is 0. */
            onHold?: boolean;
            project?: string;
            /**
             * Format: uint64
             * @description The size of its disks, with the volumes that were deleted with it, MiB.
             */
            sizeMib?: string;
            /**
             * Format: uint32
             * @description The number of its snapshots.
             */
            snapshots?: number;
        };
        /** @description A volume that was deleted, and can be brought back. It counts in no quota, and its name is free. */
        DeletedVolume: {
            /**
             * Format: date-time
             * @description RFC 3339.
             */
            deletedAt?: string;
            /**
             * Format: uint64
             * @description How long it is kept, seconds. It is purged earlier if its space is needed, or its host or project is deleted.
             */
            expiresInSeconds?: string;
            /** @description The id that the volume had, and gets again. */
            id?: string;
            name?: string;
            /** @description Whether it stays until a user purges it, because the cluster was restored or recovered after its deletion. Then expires_in_seconds is 0. */
            onHold?: boolean;
            /** @description The storage pool it is in; empty for a volume on a host. */
            pool?: string;
            project?: string;
            /**
             * Format: uint32
             * @description Size, MiB.
             */
            sizeMib?: number;
        };
        DetachVolumeRequest: {
            /** @description The caller deletes the volume next. That is refused if its VM has `deletion_protection`. */
            forDeletion?: boolean;
            mutation?: components["schemas"]["Mutation"];
            project?: string;
            /** @description Name or id. */
            volume?: string;
        };
        /** @description The most devices that the VMs of a project may have. */
        DeviceQuota: {
            /** @description By kind. They may have none of other kinds. */
            kinds?: {
                [key: string]: number;
            };
        };
        /** @description An empty disk. */
        Disk: {
            /**
             * Format: uint32
             * @description Size, MiB.
             */
            sizeMib?: number;
        };
        /** @description The limits that all disks and volumes of a VM share. Reads and writes count together. After a quiet time, the guest may use twice as much for ten seconds. */
        DiskLimits: {
            /**
             * Format: uint32
             * @description MiB per second; 0 for no limit.
             */
            bandwidthMibPerSecond?: number;
            /**
             * Format: uint32
             * @description Requests per second; 0 for no limit.
             */
            iops?: number;
        };
        DismissAdviceRequest: {
            /**
             * Format: uint64
             * @description The id of the advice.
             */
            advice?: string;
            mutation?: components["schemas"]["Mutation"];
        };
        /** @description A drain's plan for one VM. */
        DrainRow: {
            /** @description leaving, leaves, waits or stays. leaving: its migration is in progress. waits: another operation on it comes first, or a host must wake. */
            fate?: string;
            /** @description Where it would go now. */
            host?: string;
            project?: string;
            /** @description Why it stays, or why it has not left yet. */
            reason?: string;
            vm?: string;
        };
        EstimateMigrationRequest: {
            cloud?: components["schemas"]["CloudOptions"];
            /** @description As in `MigrateVmRequest`. */
            host?: string;
            project?: string;
            /** @description Name or id. */
            vm?: string;
        };
        /** @description The changes that one log entry made. */
        Event: {
            /**
             * Format: date-time
             * @description RFC 3339.
             */
            at: string;
            /** @description The principal that caused it: `node:3`, `credential:ID`. */
            author?: string;
            changes?: components["schemas"]["Change"][];
            /** Format: uint64 */
            revision: string;
        };
        ExamineHostResponse: {
            findings?: components["schemas"]["Finding"][];
        };
        ExplainVmResponse: {
            /** @description If the VM may be rented: the budgets that apply to it, that of its project first. */
            budgets?: components["schemas"]["Budget"][];
            /** @description The best candidate first. */
            hosts?: components["schemas"]["HostVerdict"][];
            /** @description Why the VM is not in its desired state; empty if it is. */
            message?: string;
        };
        FailOverStandbyRequest: {
            /** @description Fail over even if the source has sent its plan within the last 15 seconds. */
            force?: boolean;
            mutation?: components["schemas"]["Mutation"];
            project?: string;
            /** @description Required. The caller confirms that all hosts of the source cluster are off. */
            sourceIsOff?: boolean;
        };
        /** @description The work that a far node takes. Such a node is behind a line that may be slow or cut: it never votes, and its guests run on without the line. */
        Far: {
            /** @description Whether the cluster's published ports are open on its hosts too. */
            ports?: boolean;
            /** @description The projects whose VMs may go to its hosts, when they are sent there or the site is full. */
            projects?: string[];
            /** @description Whether its hosts hold replicas of those VMs. */
            replicas?: boolean;
            /** @description The backup stores that it can open. VMs whose policy names another stay at the site. Ignored in requests. */
            stores?: string[];
        };
        /** @description A field of a VM's spec that would change. */
        FieldChange: {
            /** @description The field's name in VmSpec. */
            field?: string;
            /** @description The new value, likewise. */
            new?: string;
            /** @description The old value as JSON, shortened if long; empty if it had none. */
            old?: string;
        };
        /** @description An invalid field of a request. */
        FieldViolation: {
            description: string;
            /** @description Its path, such as spec.disks[0].size_mib. */
            field: string;
        };
        /** @description The result of one check. */
        Finding: {
            /** @description The check's name, such as host.h1.limits. */
            check: string;
            /** @description The observation. */
            found: string;
            /** @description The next step for an admin; empty if none is needed. */
            remedy?: string;
            /** @description good, skipped, warning or bad. */
            verdict: string;
        };
        FinishDeviceSignInRequest: {
            ticket?: string;
        };
        FinishDeviceSignInResponse: {
            /** @description When done: the credential, for `Authorization: Bearer …`. It is returned only here. */
            bearer?: string;
            /** @description When done: what it allows. */
            session?: components["schemas"]["Session"];
            /** @description pending, slow_down or done. After slow_down, keep calling, and wait 5 seconds longer between calls from now on. */
            status?: string;
        };
        FinishSignInRequest: {
            /** @description This and `state` are the parameters that the issuer added to the address `/signed-in`. */
            code?: string;
            state?: string;
        };
        /** @description A rule for the connections that VMs accept on networks that span hosts. A VM that no firewall protects accepts everything that reaches it. A protected one accepts only what one of its firewalls lists, also at its published ports and its external address. */
        Firewall: {
            /**
             * Format: uint64
             * @description Changes with the spec. An update that carries it is refused if the firewall has changed since.
             */
            readonly etag: string;
            /** @description Unique in the project. */
            name: string;
            project: string;
            /** @description The VMs that `to` selects and that have a NIC on a network that spans hosts. */
            readonly protectedVms?: components["schemas"]["VmSelection"];
            /** @description The VMs that `from` selects, likewise; absent without `from`. */
            readonly sourceVms?: components["schemas"]["VmSelection"];
            spec: components["schemas"]["FirewallSpec"];
            /** @description The VMs that `to` selects, and that have a NIC which firewalls do not protect: on a bridge, a VLAN or a host's NAT. */
            readonly unprotectedVms?: components["schemas"]["VmSelection"];
        };
        /** @description The connections that a firewall accepts. Without `from` and `from_prefixes`, it accepts every source. */
        FirewallSpec: {
            /** @description The VMs that it lets in. */
            from?: components["schemas"]["LabelSelector"];
            /** @description The addresses and prefixes that it lets in: those of clients outside, or of guests in any project. */
            fromPrefixes?: string[];
            /** @description The guest's ports, such as `443`, `53/udp`, `8000-8100` or `icmp`; empty for everything. */
            ports?: string[];
            /** @description It protects the project's VMs that have all of these labels; if empty, all of them. */
            to?: {
                [key: string]: string;
            };
        };
        /** @description The expected usage of a VM or host. */
        Forecast: {
            /**
             * Format: uint64
             * @description When there will be a forecast if measurements continue, Unix seconds; 0 if there is one, or nothing is measured.
             */
            availableAt?: string;
            /**
             * Format: uint64
             * @description Where the measurements end and the forecast begins, Unix seconds.
             */
            from: string;
            /**
             * Format: uint64
             * @description The start of the full hour with the lowest expected CPU usage, Unix seconds; 0 if there is no forecast.
             */
            quietHour?: string;
            /** @description CPUs, memory and network, in this order. */
            resources?: components["schemas"]["ResourceForecast"][];
            /** @description Nodes that did not respond; their measurements are missing. */
            silent?: string[];
            /**
             * Format: uint32
             * @description Time between two points.
             */
            stepSeconds: number;
            /** @description Why there is no forecast, such as "it takes three days of measurements"; empty if there is one. */
            unavailable?: string;
        };
        /** @description The highest averages of ten minutes from now until a horizon. */
        ForecastHorizon: {
            /**
             * Format: float
             * @description The highest `expected`.
             */
            expected?: number;
            /**
             * Format: float
             * @description The highest `high`.
             */
            high?: number;
            /**
             * Format: uint32
             * @description 1, 4 or 24.
             */
            hours: number;
        };
        /** @description A forecast value with its band, which is meant to hold 90 of 100 times. */
        ForecastPoint: {
            /**
             * Format: uint64
             * @description The start of the period, Unix seconds.
             */
            at?: string;
            /**
             * Format: float
             * @description The median.
             */
            expected?: number;
            /**
             * Format: float
             * @description The 95th percentile.
             */
            high?: number;
            /**
             * Format: float
             * @description The 5th percentile.
             */
            low?: number;
        };
        /** @description A VM on a host that does not belong to the cluster. It is listed and never touched. */
        ForeignVm: {
            /** @description The id of another NovaCron cluster whose VM it is, if its tags name one. */
            cluster?: string;
            /** @description In a zone of a provider, the type of its machine. */
            machine?: string;
            name?: string;
            /**
             * Format: uint64
             * @description The price of that type, millionths of the cluster's currency per hour; 0 if it is not known.
             */
            priceMicrosPerHour?: string;
            running?: boolean;
            /** @description Its id in the hypervisor. */
            uuid?: string;
        };
        /** @description How fresh the response must be. Without any of these a read is linearizable: it sees every change that was accepted before it. */
        Freshness: {
            /**
             * Format: uint32
             * @description At most this old, in milliseconds.
             */
            maxAgeMs?: number;
            /**
             * Format: uint64
             * @description At least this revision. Any node can respond, even without a leader.
             */
            minRevision?: string;
            /** @description Use the node's local state, however old; works without a quorum. */
            stale?: boolean;
        };
        GetMigrationScriptRequest: {
            project?: string;
            /** @description Name or id. */
            vm?: string;
        };
        /** @description A host with a guard. */
        GuardedHost: {
            /**
             * Format: uint64
             * @description Milliseconds until the guard ends the guests that may fail over, unless the lease is renewed first.
             */
            endsInMs?: string;
            /** @description The host's name. */
            host?: string;
        };
        /** @description Renews or releases a lock. */
        HeldLockRequest: {
            /**
             * Format: uint64
             * @description The fence from AcquireLock.
             */
            fence?: string;
            lock?: string;
            mutation?: components["schemas"]["Mutation"];
            project?: string;
        };
        /** @description A machine that runs VMs. */
        Host: {
            /**
             * Format: uint64
             * @description Its node was stopped cleanly, and for this many milliseconds the host does not count as lost; 0 if it is not away.
             */
            readonly awayMs?: string;
            /** @description Names of its network bridges, if bridges_known. */
            readonly bridges?: string[];
            /** @description Whether its driver reports its bridges. If not, placement assumes that it has every bridge. */
            readonly bridgesKnown?: boolean;
            /** @description The capabilities of its driver, among: migrate, pause, console, disks, screen, uefi, tpm, adopt, backup, undelete, migrate_layers, rebuild, guest_access, networks, replicas, replica_volumes, encryption, hardware, list_disks, rate_limits, hotplug or saved_memory. In that order: migrate VMs to hosts with the same driver, pause VMs, attach to serial consoles, attach volumes and take snapshots, show screens, boot with UEFI, provide a TPM, adopt foreign VMs, back up and restore disks, keep the disks of deleted VMs, migrate snapshots and volumes that are on the host, replace root disks with an image, connect to the SSH servers and agents of guests, attach NICs to VLANs and to networks that span hosts, keep replicas of disks, and of volumes, encrypt disks, provide hardware version 2, CD drives and devices, list the disks in its storage, limit rates, and add vCPUs and memory to running guests. */
            readonly capabilities?: string[];
            /** @description Identifies the host's CPU. VMs whose spec.cpu is host can migrate between hosts with the same value. */
            readonly cpu?: string;
            /**
             * Format: uint64
             * @description CPU that VMs can use, in thousandths of a core: with overcommit, without what is reserved for the machine. This and the next two are 0 for a zone of a provider, which has no size: the provider's limits apply there.
             */
            readonly cpuMillicores?: string;
            /** @description CPU levels and models that its guests can use. */
            readonly cpuModels?: string[];
            /** @description Notes for people. */
            readonly description?: string;
            /** @description The number of usable devices that it offers to guests, by kind. */
            readonly devices?: {
                [key: string]: number;
            };
            /**
             * Format: uint64
             * @description Disk space that VMs can use, MiB.
             */
            readonly diskMib?: string;
            /** @description libvirt or simulator. */
            readonly driver?: string;
            /**
             * @description guard, agent or person: how it is known that the guests of a lost host have ended; empty if it is not known.
             * @enum {string}
             */
            readonly ended?: "guard" | "agent" | "person";
            /** Format: uint64 */
            readonly etag: string;
            /** @description Whether its node is far. Its fencing is then none. */
            readonly far?: boolean;
            /**
             * @description none, guard or watchdog: what ends its guests when it cannot renew its lease.
             * @enum {string}
             */
            readonly fencing?: "none" | "guard" | "watchdog";
            /**
             * Format: uint32
             * @description VMs on it that do not belong to the cluster. They are never touched.
             */
            readonly foreign?: number;
            /**
             * Format: uint64
             * @description Free space on the disk that it keeps VMs on, MiB; absent until it has reported it. Disks take only what was written to them, so this differs from what is not allocated.
             */
            readonly freeDiskMib?: string;
            /** @description Whether its node has a program that powers it off. */
            readonly hasOffProgram?: boolean;
            readonly id: string;
            /** @description Labels, for the placement rules of VMs. */
            readonly labels?: {
                [key: string]: string;
            };
            /** @description Absent until its `novacron-net` has reported. VMs on networks that span hosts need it, and the capability networks. */
            readonly link?: components["schemas"]["HostLink"];
            /** @description The CPU features that the baseline lacks only because of this host. */
            readonly lowersBaseline?: string[];
            /** @description QEMU's machine types that its guests can use. */
            readonly machineTypes?: string[];
            /**
             * Format: uint64
             * @description Memory that VMs can use, MiB.
             */
            readonly memoryMib?: string;
            readonly name: string;
            /** @description Why its part of the networks that span hosts is not in effect; empty if it is. */
            readonly networkProblem?: string;
            /** @description The node that drives it. */
            readonly node?: string;
            /**
             * Format: uint64
             * @description The machine's own CPUs, in thousandths of a core, without overcommit. Usage is a share of this, and allocations are one of `cpu_millicores`. 0 for a zone of a provider.
             */
            readonly physicalCpuMillicores?: string;
            /**
             * Format: uint64
             * @description The machine's own memory, with what is reserved for itself, MiB. 0 for a zone of a provider.
             */
            readonly physicalMemoryMib?: string;
            /** @description Names of the storage pools that it can reach. */
            readonly pools?: string[];
            /** @description awake, testing, emptying, asleep or waking. testing: the leader tests its wake program. emptying: it sleeps once its VMs have left. */
            readonly power?: string;
            /** @description The last failure to power it off or on; empty if there is none. */
            readonly powerFailure?: string;
            /** @description Why it was woken, or why it did not fall asleep or has not yet. */
            readonly powerReason?: string;
            /** @description The background steps on it that keep failing, each with its last error. Those for one VM are in Vm.problems. */
            readonly problems?: string[];
            /**
             * @description open, cordoned, draining or drained. cordoned: it gets no new VMs. draining: its VMs are migrated away as well. drained: no VM is left on it.
             * @enum {string}
             */
            readonly schedule: "open" | "cordoned" | "draining" | "drained";
            /** @description Why it could not sleep even if its VMs left; empty if it could. */
            readonly sleepRefusal?: string;
            /**
             * @description ready, lost, unattended or asleep.
             * @enum {string}
             */
            readonly status: "ready" | "lost" | "unattended" | "asleep";
            /** @description The other hosts that it has not heard for 30 seconds. */
            readonly unreachablePeers?: components["schemas"]["UnreachablePeer"][];
            /**
             * Format: uint64
             * @description CPU allocated to VMs.
             */
            readonly usedCpuMillicores?: string;
            /** @description How many of them are allocated to VMs. */
            readonly usedDevices?: {
                [key: string]: number;
            };
            /**
             * Format: uint64
             * @description Disk space allocated to VMs, MiB.
             */
            readonly usedDiskMib?: string;
            /**
             * Format: uint64
             * @description Memory allocated to VMs, MiB.
             */
            readonly usedMemoryMib?: string;
            /**
             * Format: uint32
             * @description Instances on it.
             */
            readonly vms?: number;
        };
        /** @description A PCI or USB device of a host. */
        HostDevice: {
            /** @description Unique on the host. */
            address: string;
            /**
             * @description pci or usb.
             * @enum {string}
             */
            bus: "pci" | "usb";
            description?: string;
            /** @description The addresses of the PCI functions that a guest gets together. */
            functions?: string[];
            /** @description Vendor and product, such as 10de:26b9. */
            id?: string;
            /** @description The kind under which the host's section of cluster.toml offers it; empty if it does not. */
            kind?: string;
            /** @description Why no guest can get it, with the remedy; empty if one can. */
            problem?: string;
            /** @description The project that has used it since it was cleaned. No other project gets it. */
            usedBy?: string;
            /** @description The VM that has it, as PROJECT/NAME. */
            vm?: string;
        };
        /** @description A host's load, and what the next round of balancing does with its VMs. */
        HostExplanation: {
            /**
             * Format: float
             * @description The number of its physical CPUs; 0 without recent measurements.
             */
            cpus?: number;
            /**
             * Format: float
             * @description The CPUs that it needs, as a mean of five minutes. A migrating VM counts on its target.
             */
            demandCpus?: number;
            /** @description The host's name. */
            host: string;
            /** @description Further sentences, such as what the cluster waits for. */
            notes?: string[];
            /** @description Its load in a sentence. */
            summary: string;
            /** @description All its VMs: first those that move, then by their demand. */
            vms?: components["schemas"]["VmOutcome"][];
        };
        /** @description A host's end of the tunnels between hosts. */
        HostLink: {
            /** @description The IP address and UDP port at which other hosts reach it; empty if it is behind NAT. */
            endpoint?: string;
            /** @description Its public WireGuard key, Base64. */
            key: string;
            /**
             * Format: uint32
             * @description The MTU of the network below the tunnels, bytes.
             */
            mtu: number;
        };
        /** @description The price of one of the cluster's own hosts. Amounts are millionths of the cluster's currency. */
        HostPrice: {
            /**
             * Format: date-time
             * @description When these years began, RFC 3339.
             */
            boughtAt?: string;
            /**
             * Format: uint64
             * @description The share of a VM with 4 virtual CPUs and 16 GiB of memory.
             */
            exampleMicrosPerHour?: string;
            /** @description The host's name. */
            host: string;
            /**
             * Format: uint64
             * @description The host's current full price.
             */
            microsPerHour?: string;
            /**
             * Format: uint64
             * @description Everything else for a month of 730 hours, such as rack space.
             */
            monthlyMicros?: string;
            /**
             * Format: uint64
             * @description The part of that which is power.
             */
            powerMicrosPerHour?: string;
            /** @description Whether it has a price. Otherwise the other fields are empty. */
            priced?: boolean;
            /**
             * Format: uint64
             * @description The purchase price. It is spread evenly over the years, and costs nothing afterwards.
             */
            purchaseMicros?: string;
            /**
             * Format: uint32
             * @description The host's average power draw.
             */
            watts?: number;
            /**
             * Format: uint32
             * @description The years over which the purchase is written off.
             */
            years?: number;
        };
        /** @description Whether a host can take a VM. */
        HostVerdict: {
            /**
             * Format: uint64
             * @description The most CPU that the host's VMs can be given, and how much of that is free, at the time of this verdict.
             */
            bookableCpuMillicores?: string;
            /**
             * Format: uint64
             * @description The same for memory, MiB.
             */
            bookableMemoryMib?: string;
            /**
             * Format: uint64
             * @description The VM's price there, as in Vm.
             */
            costMicrosPerHour?: string;
            /** @description The host's label `country`. */
            country?: string;
            /** @description Whether the host could take the VM. */
            fits?: boolean;
            /** Format: uint64 */
            freeCpuMillicores?: string;
            /** Format: uint64 */
            freeMemoryMib?: string;
            /**
             * Format: uint32
             * @description The free share of its CPU or memory, whichever is scarcer, in parts per million.
             */
            freePpm?: number;
            /** @description Whether the VM is on this host. */
            here?: boolean;
            /** @description The host's name. */
            host: string;
            /** @description The known round trips from the host to the locations that the VM names, milliseconds. */
            latencyMs?: {
                [key: string]: number;
            };
            /** @description Every reason why it could not. */
            reasons?: string[];
            /** @description The machine that is, or would be, rented there, if the host is a zone of a provider. */
            rental?: components["schemas"]["Rental"];
        };
        /** @description An image that VMs boot from. */
        Image: {
            /**
             * Format: uint32
             * @description Size of its disk, MiB; 0 if it has none, or if it has not been measured yet. A VM's root disk is at least as large.
             */
            readonly diskMib?: number;
            /** Format: uint64 */
            readonly etag: string;
            /** @description Its files; none for an image that only simulated hosts use. */
            readonly files?: components["schemas"]["ImageFile"][];
            /** @description The nodes that have a copy. Others fetch one when their hosts need it. */
            readonly holders?: string[];
            readonly id: string;
            name: string;
            /** @description Where it came from. */
            origin?: string;
            /**
             * @description linux or windows: the system on it, which the command line and the dashboard propose for its VMs.
             * @enum {string}
             */
            os?: "linux" | "windows";
            /** @description The only project that may use it; empty for all. */
            project?: string;
            /** @description Whether it stays only for the VMs, deleted VMs and VM groups that use it. It is deleted after the last of them. */
            readonly retired?: boolean;
            /**
             * Format: uint32
             * @description Number of VMs that use it.
             */
            readonly vms?: number;
        };
        ImageFile: {
            /**
             * @description qcow2, raw, kernel, initrd or iso.
             * @enum {string}
             */
            part?: "qcow2" | "raw" | "kernel" | "initrd" | "iso";
            /** @description 64 hexadecimal digits. */
            sha256?: string;
            /** Format: uint64 */
            sizeBytes?: string;
        };
        /** @description A VM, as the source of its migration or standby needs to know it. */
        IncomingVm: {
            /** @description The id of the cluster that runs it, if it is passive and that is known. */
            activeIn?: string;
            /** @description Whether it waits for an image or for disks that make progress. */
            advancing?: boolean;
            /**
             * Format: uint64
             * @description The fence for these blocks. If it changes, all blocks of the snapshot must be written again.
             */
            fence?: string;
            /** @description Whether it has its disks, and no change or operation is pending. */
            idle?: boolean;
            /** @description Whether it was created with `awaits_blocks`, and is not activated yet. It accepts blocks once it has a fence. */
            importing?: boolean;
            /** @description Why it is not in its desired state, if that is known. */
            message?: string;
            /** @description The VM's phase. It is active in this cluster unless that is `passive` or `deleting`. A VM that was deleted after a takeover stays `deleting`. */
            phase: string;
            /** @description The id of the snapshot whose blocks it accepts now; empty if it accepts none. */
            receiving?: string;
            /** @description The ids of its snapshots, which are the same in all clusters. */
            snapshots?: string[];
            /**
             * Format: uint64
             * @description The number of its latest transfer between clusters.
             */
            term?: string;
        };
        /** @description An OpenID Connect identity provider with which users sign in. */
        Issuer: {
            clientId: string;
            /** Format: uint64 */
            readonly etag: string;
            /** @description The claim with the groups of a user. */
            groupsClaim?: string;
            /** @description Whether it has a client secret. The secret itself is never returned. */
            readonly hasClientSecret?: boolean;
            name: string;
            /** @description The scopes that it is asked for besides `openid`, separated by spaces. */
            scopes?: string;
            /** @description Its issuer identifier, as it appears in its tokens. */
            url: string;
        };
        /** @description Sent by a machine that joins. It needs no credential: the token is one. */
        JoinRequest: {
            apiAddress?: string;
            /** @description Set for a far node. A node whose protocol_version in GetVersion is below 8 would ignore it. */
            far?: components["schemas"]["Far"];
            /** @description The hosts in its configuration. A name that is taken is refused. */
            hosts?: components["schemas"]["JoiningHost"][];
            name?: string;
            peerAddress?: string;
            /** Format: uint32 */
            protocolMax?: number;
            /** @description The token's secret. */
            secret?: string;
            /** @description PKCS#10, PEM. */
            signingRequest?: string;
            /** @description The id of its data directory. */
            storeId?: string;
            /**
             * Format: uint64
             * @description Its clock, Unix milliseconds. An error caused by a clock difference then says so.
             */
            wallMs?: string;
        };
        JoinResponse: {
            /** @description The authority's certificate, PEM. */
            authority?: string;
            /** @description The authority's key, PEM. Every node has it, so that any node can admit others and renew its own certificate. */
            authorityKey?: string;
            /** @description Its certificate, PEM. */
            certificate?: string;
            clusterId?: string;
            clusterName?: string;
            /** @description While the CA is rotated: the new one's certificate and key, PEM. */
            nextAuthority?: string;
            nextAuthorityKey?: string;
            /** Format: uint64 */
            nodeId?: string;
        };
        /** @description A host that the joining node will drive. */
        JoiningHost: {
            id?: string;
            /** @description Its name, unique in the cluster. */
            name?: string;
        };
        KeepHostRequest: {
            /** @description Name or id. */
            host?: string;
            mutation?: components["schemas"]["Mutation"];
            /**
             * Format: date-time
             * @description When its return begins, RFC 3339; empty for no end. Absent keeps an end that has not passed.
             */
            until?: string;
        };
        LabelHostRequest: {
            /** @description Name or id. */
            host?: string;
            mutation?: components["schemas"]["Mutation"];
            /** @description Labels to remove. */
            remove?: string[];
            /** @description Labels to add or change. */
            set?: {
                [key: string]: string;
            };
        };
        /** @description Selects VMs of a project. */
        LabelSelector: {
            /** @description A VM must have all of these; empty for all VMs of the project. */
            labels?: {
                [key: string]: string;
            };
        };
        ListAddressPoolsResponse: {
            /** @description Empty on the last page. */
            nextPageToken?: string;
            pools?: components["schemas"]["AddressPool"][];
            /**
             * Format: uint64
             * @description The revision of the list. A watch from it misses nothing.
             */
            revision?: string;
        };
        ListAddressesResponse: {
            addresses?: components["schemas"]["Address"][];
            /** @description Empty on the last page. */
            nextPageToken?: string;
            /**
             * Format: uint64
             * @description The revision of the list. A watch from it misses nothing.
             */
            revision?: string;
        };
        /** @description Sums cover the project, or the cluster, regardless of page and filter. Amounts are as in Advice. */
        ListAdviceResponse: {
            /** @description The highest saving first. */
            advice?: components["schemas"]["Advice"][];
            /**
             * Format: uint64
             * @description No plan could save more when this one was calculated. Absent before the first plan.
             */
            boundMicrosPerMonth?: string;
            /**
             * Format: date-time
             * @description When a plan last differed from the previous one or was requested, RFC 3339; empty before the first plan.
             */
            calculatedAt?: string;
            /**
             * Format: uint32
             * @description The number of changes that are proposed or scheduled.
             */
            changes?: number;
            /** @description The cluster's currency, such as EUR. */
            currency: string;
            nextPageToken?: string;
            /** @description Why there may be less advice than expected, each as a sentence. */
            notes?: string[];
            /** @description Whether a RefreshAdvice still waits for its plan. */
            refreshing?: boolean;
            /** Format: uint64 */
            revision?: string;
            /**
             * Format: uint64
             * @description The saving of these changes.
             */
            savesMicrosPerMonth?: string;
        };
        ListAlertRulesResponse: {
            alertRules?: components["schemas"]["AlertRule"][];
            nextPageToken?: string;
            /** Format: uint64 */
            revision?: string;
        };
        ListAlertsResponse: {
            alerts?: components["schemas"]["Alert"][];
            nextPageToken?: string;
            /** Format: uint64 */
            revision?: string;
        };
        ListAuditHeadsResponse: {
            heads?: components["schemas"]["AuditHead"][];
        };
        ListAuditRecordsResponse: {
            /** @description The chains of removed nodes, and from before a restore, of which no responding node has all records. */
            incompleteChains?: string[];
            /** @description The newest that match, oldest first. */
            records?: components["schemas"]["AuditRecord"][];
            /** @description The nodes whose records of accesses are missing, because they did not respond. */
            silentNodes?: string[];
        };
        ListBackupPoliciesResponse: {
            backupPolicies?: components["schemas"]["BackupPolicy"][];
            nextPageToken?: string;
            /** Format: uint64 */
            revision?: string;
        };
        ListBackupStatusesResponse: {
            /** @description The VMs on all pages, by state. */
            counts?: {
                [key: string]: string;
            };
            nextPageToken?: string;
            /** Format: uint64 */
            revision?: string;
            statuses?: components["schemas"]["BackupStatus"][];
        };
        ListBackupsResponse: {
            backups?: components["schemas"]["Backup"][];
            nextPageToken?: string;
            /** Format: uint64 */
            revision?: string;
        };
        ListCommitmentsResponse: {
            commitments?: components["schemas"]["Commitment"][];
            nextPageToken?: string;
            /** Format: uint64 */
            revision?: string;
        };
        ListCostsResponse: {
            /**
             * Format: date-time
             * @description The time up to which costs count as spent, RFC 3339.
             */
            asOf: string;
            /** @description The cluster's name. */
            cluster?: string;
            /** @description The highest total first; the unused part of own hosts last. */
            costs?: components["schemas"]["Cost"][];
            /** @description The cluster's currency, such as EUR. */
            currency: string;
            /**
             * Format: uint64
             * @description The total at the end of the month, likewise.
             */
            expectedMicros?: string;
            /** @description The month: `2026-12`. */
            month: string;
            /** @description The months that can be asked for, the oldest first. */
            months?: string[];
            /** Format: uint64 */
            revision?: string;
            /**
             * Format: uint64
             * @description The cost of the month so far, millionths of the currency.
             */
            totalMicros?: string;
            /**
             * Format: uint32
             * @description Own hosts that have no price, and so are in no bill. 0 for the credential of a project.
             */
            unpricedHosts?: number;
        };
        ListCredentialsResponse: {
            credentials?: components["schemas"]["Credential"][];
            nextPageToken?: string;
            /** Format: uint64 */
            revision?: string;
        };
        ListDeletedVmsResponse: {
            deletedVms?: components["schemas"]["DeletedVm"][];
            nextPageToken?: string;
            /** Format: uint64 */
            revision?: string;
        };
        ListDeletedVolumesResponse: {
            deletedVolumes?: components["schemas"]["DeletedVolume"][];
            /** @description Empty on the last page. */
            nextPageToken?: string;
            /**
             * Format: uint64
             * @description The revision of the list.
             */
            revision?: string;
        };
        ListEventsResponse: {
            /** @description Oldest first. */
            events?: components["schemas"]["Event"][];
            /**
             * Format: date-time
             * @description The time of the oldest event that is kept, RFC 3339; empty if none was dropped yet.
             */
            keptSince?: string;
            /** Format: uint64 */
            revision?: string;
        };
        ListFirewallsResponse: {
            firewalls?: components["schemas"]["Firewall"][];
            /** @description Empty on the last page. */
            nextPageToken?: string;
            /**
             * Format: uint64
             * @description The revision of the list. A watch from it misses nothing.
             */
            revision?: string;
        };
        ListForeignVmsResponse: {
            /** @description At most 1000. */
            vms?: components["schemas"]["ForeignVm"][];
        };
        ListHostDevicesResponse: {
            devices?: components["schemas"]["HostDevice"][];
        };
        ListHostPricesResponse: {
            /** @description The cluster's currency, such as EUR. */
            currency: string;
            /** @description All own hosts, by name. */
            hosts?: components["schemas"]["HostPrice"][];
            /**
             * Format: uint64
             * @description The price of one kWh, millionths of the currency; 0 if none was set.
             */
            powerMicrosPerKwh?: string;
        };
        ListHostsResponse: {
            hosts?: components["schemas"]["Host"][];
            nextPageToken?: string;
            /** Format: uint64 */
            revision?: string;
        };
        ListImagesResponse: {
            images?: components["schemas"]["Image"][];
            nextPageToken?: string;
            /** Format: uint64 */
            revision?: string;
        };
        ListIssuersResponse: {
            issuers?: components["schemas"]["Issuer"][];
            /** @description Empty on the last page. */
            nextPageToken?: string;
            /** Format: uint64 */
            revision?: string;
        };
        ListLocationsResponse: {
            /** @description By name. */
            locations?: components["schemas"]["Location"][];
            /** Format: uint64 */
            revision?: string;
        };
        ListLocksResponse: {
            locks?: components["schemas"]["Lock"][];
            nextPageToken?: string;
            /** Format: uint64 */
            revision?: string;
        };
        ListMembersResponse: {
            members?: components["schemas"]["Member"][];
            /** @description Empty on the last page. */
            nextPageToken?: string;
            /** Format: uint64 */
            revision?: string;
        };
        ListMigrationPoliciesResponse: {
            migrationPolicies?: components["schemas"]["MigrationPolicy"][];
            nextPageToken?: string;
            /** Format: uint64 */
            revision?: string;
        };
        ListNetworksResponse: {
            networks?: components["schemas"]["Network"][];
            /** @description Empty on the last page. */
            nextPageToken?: string;
            /**
             * Format: uint64
             * @description The revision of the list. A watch from it misses nothing.
             */
            revision?: string;
        };
        ListOffersResponse: {
            /** @description The cheapest first. */
            offers?: components["schemas"]["Offer"][];
        };
        ListOperationsResponse: {
            nextPageToken?: string;
            operations?: components["schemas"]["Operation"][];
            /** Format: uint64 */
            revision?: string;
        };
        ListOrphanedDisksResponse: {
            /** @description At most 1000. */
            orphans?: components["schemas"]["OrphanedDisk"][];
            /** @description The hosts and pools that could not be listed, each with the reason. */
            problems?: string[];
        };
        ListOrphansResponse: {
            /** @description At most 1000. */
            orphans?: components["schemas"]["Orphan"][];
        };
        ListPoolsResponse: {
            /** @description Empty on the last page. */
            nextPageToken?: string;
            pools?: components["schemas"]["Pool"][];
            /** Format: uint64 */
            revision?: string;
        };
        ListProjectsResponse: {
            nextPageToken?: string;
            projects?: components["schemas"]["Project"][];
            /** Format: uint64 */
            revision?: string;
        };
        ListProvidersResponse: {
            nextPageToken?: string;
            providers?: components["schemas"]["Provider"][];
            /** Format: uint64 */
            revision?: string;
        };
        ListQueuesResponse: {
            queues?: components["schemas"]["Queue"][];
        };
        ListReceiversResponse: {
            /** @description Empty on the last page. */
            nextPageToken?: string;
            receivers?: components["schemas"]["Receiver"][];
            /** Format: uint64 */
            revision?: string;
        };
        ListRecoveriesResponse: {
            nextPageToken?: string;
            /** @description The last 8 recoveries and the last 8 rehearsals, oldest first. */
            recoveries?: components["schemas"]["Recovery"][];
            /** Format: uint64 */
            revision?: string;
        };
        ListRentedHostsResponse: {
            nextPageToken?: string;
            /** @description With the last 16 that have ended. */
            rentedHosts?: components["schemas"]["RentedHost"][];
            /** Format: uint64 */
            revision?: string;
        };
        ListReplicasResponse: {
            nextPageToken?: string;
            replicas?: components["schemas"]["Replica"][];
            /** Format: uint64 */
            revision?: string;
        };
        /** @description Sums cover the project, or the cluster, regardless of page and filter. */
        ListSavingsResponse: {
            /** @description The cluster's currency, such as EUR. */
            currency: string;
            /** @description This month and the last. */
            months?: components["schemas"]["SavingsMonth"][];
            nextPageToken?: string;
            /** Format: uint64 */
            revision?: string;
            /**
             * Format: int64
             * @description The sum of all savings, millionths of the currency.
             */
            savedMicros?: string;
            /** @description The newest advice first. */
            savings?: components["schemas"]["Saving"][];
        };
        ListSettingsResponse: {
            /** Format: uint64 */
            revision?: string;
            settings?: components["schemas"]["Setting"][];
        };
        ListSignInsResponse: {
            /** @description The names of the issuers. */
            issuers?: string[];
        };
        ListSilencesResponse: {
            nextPageToken?: string;
            /** Format: uint64 */
            revision?: string;
            silences?: components["schemas"]["Silence"][];
        };
        ListSnapshotsResponse: {
            nextPageToken?: string;
            /** Format: uint64 */
            revision?: string;
            snapshots?: components["schemas"]["Snapshot"][];
        };
        ListStandbysResponse: {
            nextPageToken?: string;
            /** Format: uint64 */
            revision?: string;
            standbys?: components["schemas"]["Standby"][];
        };
        ListStoresResponse: {
            nextPageToken?: string;
            /** Format: uint64 */
            revision?: string;
            stores?: components["schemas"]["Store"][];
        };
        ListTerritoriesResponse: {
            /** Format: uint64 */
            revision?: string;
            /** @description By name. */
            territories?: components["schemas"]["Territory"][];
        };
        ListTokensResponse: {
            nextPageToken?: string;
            /** Format: uint64 */
            revision?: string;
            tokens?: components["schemas"]["Token"][];
        };
        ListUseResponse: {
            /** @description Nodes that did not respond; their hosts and VMs are missing. */
            silent?: string[];
            /** @description Sorted as the request says. */
            uses?: components["schemas"]["Use"][];
        };
        ListVmGroupsResponse: {
            nextPageToken?: string;
            /** Format: uint64 */
            revision?: string;
            vmGroups?: components["schemas"]["VmGroup"][];
        };
        ListVmsResponse: {
            /** @description Only if it was asked for. */
            counts?: components["schemas"]["VmCounts"];
            /** @description Empty on the last page. */
            nextPageToken?: string;
            /**
             * Format: uint64
             * @description The revision of the list. A watch from it misses nothing.
             */
            revision?: string;
            vms?: components["schemas"]["Vm"][];
        };
        ListVolumesResponse: {
            /** @description Empty on the last page. */
            nextPageToken?: string;
            /**
             * Format: uint64
             * @description The revision of the list. A watch from it misses nothing.
             */
            revision?: string;
            volumes?: components["schemas"]["Volume"][];
        };
        /** @description A place, such as an office or a customer's data centre, to which VMs can require a short round trip. */
        Location: {
            /** @description `HOST:PORT` of a TCP server there. The nodes of own hosts measure their round trip to it. Empty if it has none, and for the credential of a project. */
            address?: string;
            /** @description Latitude and longitude in degrees: `50.1,8.7`. Round trips from providers' regions are estimated from it. Empty if it has none. */
            at?: string;
            /** Format: uint64 */
            readonly etag: string;
            /** @description Round trips that override measurements and estimates, milliseconds, by a host's name or `PROVIDER/REGION`. Empty for the credential of a project. */
            ms?: {
                [key: string]: number;
            };
            name: string;
            /** @description The known round trips. Empty for the credential of a project. */
            readonly roundTrips?: components["schemas"]["RoundTrip"][];
        };
        /** @description A named lock that an owner holds for a limited time. An owner can be paused for longer than that without noticing, so the lock alone does not protect anything: what it guards must remember the highest fence it has seen and refuse lower ones. */
        Lock: {
            /** Format: uint64 */
            etag?: string;
            /**
             * Format: uint64
             * @description Higher than that of every earlier holder. Pass it to what the lock guards.
             */
            fence?: string;
            /**
             * Format: uint64
             * @description Time until the lock expires, in milliseconds.
             */
            leftMs?: string;
            name?: string;
            /** @description The holder, by the name it gave itself. */
            owner?: string;
            project?: string;
            /**
             * Format: uint64
             * @description How long the lock is held after a grant or a renewal, in milliseconds.
             */
            ttlMs?: string;
            /** @description Owners that wait for it, the next first. */
            waiters?: string[];
        };
        /** @description Something that a change takes from an object, although its call does not say so. Tools ask before they accept it. */
        Loss: {
            /** @description The kind of that object, such as `vm`, `vm group` or `volume`. */
            kind?: string;
            /** @description The loss as a sentence. */
            message?: string;
            name?: string;
            /** @description Whether it cannot be undone, and the Mutation does not accept it. The change is then refused. */
            needsAcceptance?: boolean;
            /** @description Empty for an object of the whole cluster. */
            project?: string;
            /**
             * @description backups, snapshots, replica, standby, firewall, scope, encryption, place, network, lost_writes, duplicate, power, price_limit, data, undelete, vm, failover, nic, address, external_address, port, dns_name, schedule, volume, deletion_protection, mapped_images, budget or vms. docs/reference/losses.md explains them.
             * @enum {string}
             */
            what: "backups" | "snapshots" | "replica" | "standby" | "firewall" | "scope" | "encryption" | "place" | "network" | "lost_writes" | "duplicate" | "power" | "price_limit" | "data" | "undelete" | "vm" | "failover" | "nic" | "address" | "external_address" | "port" | "dns_name" | "schedule" | "volume" | "deletion_protection" | "mapped_images" | "budget" | "vms";
        };
        Maintenance: {
            /** @description Whether an admin reboots the machines. */
            manual?: boolean;
            /** @description Empty in a plan, and if there was no maintenance yet. */
            operation?: string;
            /** @description The operation's status: running, stuck, done or rolled_back. */
            status?: string;
            /** @description In the order in which they begin. */
            turns?: components["schemas"]["MaintenanceTurn"][];
        };
        /** @description The machines of a maintenance, and how it treats them. */
        MaintenanceOptions: {
            /**
             * Format: uint32
             * @description The most machines at a time; 0 for 1. A voter always goes alone.
             */
            atOnce?: number;
            /** @description A host label. Machines go together only if they have the same value. */
            failureDomain?: string;
            /** @description Names or ids of hosts, or of nodes. Empty, and without `labels`: all machines. */
            hosts?: string[];
            /** @description The times at which a turn may begin, such as `22:00-05:00` or `sat 02:00-06:00`; empty for any. */
            hours?: string;
            /** @description Only the hosts with all these labels. */
            labels?: {
                [key: string]: string;
            };
            /** @description Do not run the machines' programs; wait until an admin has rebooted each one. */
            manual?: boolean;
            /**
             * Format: uint32
             * @description The time after which a step fails; 0 for an hour, or a day with `manual`.
             */
            stepTimeoutSeconds?: number;
            /** @description Shut down the VMs that cannot leave, and start them again after their machine's turn. */
            stopPinned?: boolean;
            /** @description The time zone of the hours, such as Europe/Berlin; empty for UTC. */
            timeZone?: string;
        };
        /** @description One machine's part of a maintenance. A machine is a node with its hosts. */
        MaintenanceTurn: {
            failed?: boolean;
            hosts?: string[];
            /**
             * Format: uint64
             * @description In a plan: the memory that its migrations copy in one direction, MiB.
             */
            memoryMib?: string;
            /** @description What it waits for, or why it has failed. In a plan: why it would not begin. */
            message?: string;
            node?: string;
            /** @description pending, waking, inspecting, draining, running, checking, recovering, testing, returning or done. */
            step?: string;
            /** @description In a plan: what happens to each of its VMs. */
            vms?: components["schemas"]["DrainRow"][];
            /** @description In a plan: what an admin should know. */
            warnings?: string[];
        };
        MapImageRequest: {
            /** @description Its name or id there, or a filter as in `newest:name=debian-13-*`; empty to remove the mapping. */
            called?: string;
            /** @description Name or id. */
            image?: string;
            mutation?: components["schemas"]["Mutation"];
            /** @description Name or id. */
            provider?: string;
            region?: string;
        };
        /** @description The provider's name for an image of the cluster, in one region. */
        MappedImage: {
            /** @description Its name or id there: `ami-0abc…`. */
            called?: string;
            /** @description The image. */
            image?: string;
            /** @description The provider's name. */
            provider?: string;
            region?: string;
        };
        MarkDeviceCleanedRequest: {
            /** @description As in HostDevice. */
            address?: string;
            /** @description Name or id. */
            host?: string;
        };
        MarkDeviceCleanedResponse: Record<string, never>;
        MarkNodeFarRequest: {
            /** @description Replaces all the work that it takes. */
            far?: components["schemas"]["Far"];
            mutation?: components["schemas"]["Mutation"];
            /** @description Name or id. */
            node?: string;
        };
        MarkNodeNearRequest: {
            mutation?: components["schemas"]["Mutation"];
            /** @description Name or id. */
            node?: string;
        };
        /** @description A measured average. */
        MeasuredPoint: {
            /**
             * Format: uint64
             * @description The start of the period, Unix seconds.
             */
            at?: string;
            /** Format: float */
            value?: number;
        };
        /** @description A user or a group of an issuer, with a role. */
        Member: {
            group?: string;
            issuer: string;
            /** @description With `only`: the labels of the VMs that they see. */
            labels?: {
                [key: string]: string;
            };
            /** @description The actions to which the role is limited, as in CreateCredential; empty for no limit. */
            only?: string;
            /** @description The only project in which they have the role; empty for the whole cluster. */
            project?: string;
            /**
             * @description viewer, operator or admin.
             * @enum {string}
             */
            role: "viewer" | "operator" | "admin";
            /** @description The user: the subject (`sub`) of their tokens. Either this or the group is set. */
            user?: string;
        };
        MigrateVmRequest: {
            /**
             * Format: uint32
             * @description Maximum bandwidth, MiB/s; 0 for the value of the VM's migration policy, or no limit.
             */
            bandwidthMibPerSecond?: number;
            /** @description Only for a migration to or from a cloud. */
            cloud?: components["schemas"]["CloudOptions"];
            /**
             * Format: uint32
             * @description Maximum downtime of the guest during the switch, milliseconds; 0 for the value of the policy, or 300. To or from a cloud: the longest round that may be the last; 0 for 10 minutes.
             */
            downtimeMs?: number;
            /** @description The target host; empty for any that can take the VM. Naming one needs a credential for the whole cluster. Or another cluster: `cluster:PROVIDER[/PROJECT]`, or only the provider's name if no host has it. Or a cloud: `cloud:PROVIDER`, or likewise the name. Or `own:`, which takes a rented VM to any own host. */
            host?: string;
            /** @description Only for a migration to another cluster: the guest keeps running instead of rebooting. That cluster needs the setting live-from-clusters. */
            live?: boolean;
            mutation?: components["schemas"]["Mutation"];
            /** @description Do not throttle a guest that writes memory faster than it can be copied. */
            neverSlowDown?: boolean;
            /**
             * Format: uint32
             * @description Waiting migrations with a higher priority start first, 0 to 100.
             */
            priority?: number;
            project?: string;
            /** @description Only for a migration to another cluster. `keep_seconds` also applies to one to or from a cloud. */
            remote?: components["schemas"]["RemoteOptions"];
            /** @description Name or id. */
            vm?: string;
        };
        /** @description The expected result of a migration to or from a cloud. It is empty for any other migration. */
        MigrationEstimate: {
            /** @description A shell script that checks the guest for that target, and changes nothing. */
            checkScript?: string;
            /**
             * Format: uint32
             * @description The size of the disk.
             */
            diskMib?: number;
            /**
             * Format: uint64
             * @description The price of sending the whole disk once, millionths of the cluster's currency.
             */
            egressMicros?: string;
            /** @description The firmware of the rented machine: bios or uefi. Empty if the provider does not report it. */
            firmware?: string;
            /** @description Whether the VM keeps its NIC. */
            keepsNic?: boolean;
            machine?: string;
            /** @description The networks of its project that the VM leaves. */
            networksLeft?: string[];
            /**
             * Format: uint64
             * @description The machine's price, millionths of the cluster's currency.
             */
            priceMicrosPerHour?: string;
            /** @description The provider's region and machine type; empty for an own host. */
            region?: string;
        };
        /** @description How the VMs that it applies to are migrated. If several policies apply to a VM, only the most specific one counts: the one with the most labels; then one with a project before one without; then the first by name. */
        MigrationPolicy: {
            /**
             * Format: uint32
             * @description Maximum bandwidth, MiB/s; 0 for no limit.
             */
            bandwidthMibPerSecond?: number;
            /**
             * Format: uint32
             * @description Parallel connections for the guest's memory, 1 to 16; 0 for 1.
             */
            connections?: number;
            /**
             * Format: uint64
             * @description How long a migration may take once it has started, in milliseconds; the setting migration-deadline-ms if absent.
             */
            deadlineMs?: string;
            /**
             * Format: uint64
             * @description Added to that for each GiB of memory and disks, in milliseconds; the setting migration-deadline-ms-per-gib if absent.
             */
            deadlineMsPerGib?: string;
            /**
             * Format: uint32
             * @description Maximum downtime of the guest during the switch, milliseconds; 0 for 300.
             */
            downtimeMs?: number;
            /** Format: uint64 */
            readonly etag?: string;
            /** @description It applies to VMs that have all these labels. */
            labels?: {
                [key: string]: string;
            };
            name?: string;
            /** @description Do not throttle a guest that writes memory faster than it can be copied. */
            neverSlowDown?: boolean;
            /** @description It applies to VMs of this project; empty for all projects. */
            project?: string;
            /**
             * Format: uint32
             * @description Passes over the guest's memory that may make no progress; 0 for 20.
             */
            roundsMax?: number;
            /**
             * Format: uint32
             * @description The maximum downtime after that, in milliseconds. With 0, or if the longer downtime does not help, the migration is undone.
             */
            stalledDowntimeMs?: number;
            /**
             * @description stay or return: what happens to a guest that shows no sign of life for 30 s after its migration. stay, the default: it stays on the new host. return: it is migrated back.
             * @enum {string}
             */
            whenSilent?: "stay" | "return";
        };
        MigrationScript: {
            /** @description A shell script for root in the guest. It has a key that is valid until the migration ends. */
            script?: string;
        };
        MoveVmDisksRequest: {
            /** @description Encrypt the disks. `pool` may then be the one that has them. */
            encrypt?: boolean;
            mutation?: components["schemas"]["Mutation"];
            /** @description The storage pool to move the disks to. Empty for the VM's host. */
            pool?: string;
            project?: string;
            /** @description Name or id. */
            vm?: string;
        };
        MoveVmRequest: {
            mutation?: components["schemas"]["Mutation"];
            /** @description `nat` or a network of the new project, for all its NICs that are not on a bridge. Empty for the networks that have the same names there. */
            network?: string;
            /** @description Its name there; empty for its present one. */
            newName?: string;
            /** @description Its present project. */
            project?: string;
            /** @description Its new project. */
            toProject?: string;
            /** @description Name or id. */
            vm?: string;
        };
        MoveVolumeRequest: {
            /** @description Encrypt it. `pool` may then be the one that has it. */
            encrypt?: boolean;
            mutation?: components["schemas"]["Mutation"];
            /** @description The storage pool to move it to. Empty for the host of the VM that has it. */
            pool?: string;
            project?: string;
            /** @description Name or id. */
            volume?: string;
        };
        /** @description Sent with every change. */
        Mutation: {
            /** @description The `what` of each loss that the change may have, or `all`. It is refused with LOSS_NOT_ACCEPTED if it has another loss with `needs_acceptance`. A dry run is not. A node of protocol 8 makes every change, so it may ignore this. */
            acceptLosses?: string[];
            /**
             * Format: uint64
             * @description The fingerprint of a dry run that a user has confirmed, which accepts its losses; 0 to skip the check. The change is refused with ETAG_MISMATCH if a name now means another object, or if the change has other losses.
             */
            fingerprint?: string;
            /** @description A UUID that makes the change safe to retry: repeated with the same id within 10 minutes, it takes effect once and returns the first response. `novacron` always sends one. */
            requestId?: string;
            /**
             * Format: uint64
             * @description The newest revision the client had seen when it made request_id. With it, a later retry is refused with REQUEST_TOO_OLD. Without it, that retry is a new request.
             */
            sinceRevision?: string;
            /** @description Only check whether the change would be accepted; change nothing. */
            validateOnly?: boolean;
        };
        /** @description The effects of converting a project's `nat`. */
        NatConversion: {
            /** @description Whether the project's new VMs already get the `nat` that spans hosts. */
            natSpansHosts?: boolean;
            /**
             * Format: uint32
             * @description How many other projects share the hosts' NAT with this one. Their VMs and the converted ones no longer reach each other.
             */
            separatedProjectCount?: number;
            /** @description Their names. Only for callers with a role in the whole cluster. */
            separatedProjects?: string[];
            /** @description The VMs that are on their hosts' NAT, by name. */
            vms?: components["schemas"]["ConvertedVm"][];
        };
        /** @description A network of a project. Its VMs reach each other on any host, and keep their addresses. */
        Network: {
            /**
             * Format: uint64
             * @description Changes with the network. An update that carries it is refused if the network has changed since.
             */
            readonly etag: string;
            /** @description Its IPv6 prefix, a /64. A NIC's IPv6 address ends with its IPv4 address. */
            ipv6?: string;
            /** @description The networks whose guests and its own reach each other. */
            joined?: components["schemas"]["NetworkName"][];
            /**
             * @description routed, private or vlan. routed: its guests reach the outside through their hosts. private: there is no way in or out, and other networks may have the same prefixes. vlan: a part of the existing network, where the cluster gives no addresses.
             * @enum {string}
             */
            readonly kind: "routed" | "private" | "vlan";
            /**
             * Format: uint32
             * @description The MTU that its guests get when they start, bytes; 0 for a VLAN.
             */
            readonly mtu?: number;
            /** @description Unique in the project. */
            name: string;
            /** @description Its first IPv4 prefix, /16 to /29, such as 10.1.0.0/24. */
            prefix?: string;
            /** @description The IPv4 prefixes from which NICs get addresses, oldest first. The cluster adds one when all are full. */
            readonly prefixes?: string[];
            /** @description Whether it has no way in or out. Its prefixes may then equal those of other networks. */
            private?: boolean;
            project: string;
            /** @description Further prefixes, such as those of pods. Guests get them only as `allowed` of a NIC. */
            routed?: string[];
            /** @description Only for the kind vlan. */
            vlan?: components["schemas"]["Vlan"];
            /** @description The VMs that have a NIC on it. */
            readonly vms?: components["schemas"]["VmSelection"];
        };
        /** @description Names a network. */
        NetworkName: {
            name: string;
            /** @description In a request, empty for the request's project. */
            project?: string;
        };
        /** @description Joins or separates two networks. */
        NetworkPairRequest: {
            mutation?: components["schemas"]["Mutation"];
            /** @description The name of a network of the project. */
            network?: string;
            /** @description The other network. */
            other?: components["schemas"]["NetworkName"];
            project?: string;
        };
        /** @description A network interface. */
        Nic: {
            /** @description Its IPv4 address; empty for the one that it has, or any. Only on a network that spans hosts. */
            address?: string;
            /** @description Further addresses and prefixes that are routed to it, and from which it may send. If several NICs are allowed one, the guest that announced it last gets the packets. Only on a network that spans hosts. */
            allowed?: string[];
            /**
             * Format: uint32
             * @description The limit in each direction, Mbit/s; 0 for none. Not on the host's own NAT.
             */
            bandwidthMbit?: number;
            /** @description Its MAC address; empty for the one that it has, or any. */
            mac?: string;
            /** @description `nat`, the name of a network of the project, or a bridge on the host as `bridge:NAME`. */
            network?: string;
        };
        /** @description The addresses of a NIC on a network that spans hosts. They stay while the NIC is on that network. */
        NicAddress: {
            /** @description The IPv4 address of its gateway and DNS server. */
            gateway?: string;
            ipv4: string;
            ipv6: string;
            mac: string;
            /** @description The network's name. */
            network: string;
            /**
             * Format: uint32
             * @description The NIC's position in the spec, from 0.
             */
            nic?: number;
            /** @description The IPv4 prefix that the address is in. */
            prefix?: string;
            /** @description Whether the network is private, so that only its guests reach these addresses. */
            private?: boolean;
            /** @description Whether the guest stays on its host's NAT until it is stopped and started, because `nat` was converted while it ran. */
            restartPending?: boolean;
        };
        /** @description A node of the cluster. */
        Node: {
            apiAddress: string;
            /** @description Whether its machine is powered off because its host sleeps. */
            asleep?: boolean;
            /**
             * Format: uint64
             * @description How many log entries it is behind; absent without from_leader.
             */
            behind?: string;
            /**
             * Format: uint32
             * @description Usage of its data disk, percent.
             */
            diskUsedPercent?: number;
            /** @description Set if it is far. */
            far?: components["schemas"]["Far"];
            /** @description Hosts in its configuration that it does not drive, each with the reason. */
            hostsNotTakenUp?: {
                [key: string]: string;
            };
            /** Format: uint64 */
            id: string;
            name: string;
            peerAddress?: string;
            /** @description The lasting failures of its background work. */
            problems?: components["schemas"]["NodeProblem"][];
            /**
             * Format: uint32
             * @description The newest protocol version that its program supports.
             */
            protocolMax?: number;
            /**
             * @description leader, voter, learner or joining.
             * @enum {string}
             */
            role?: "leader" | "voter" | "learner" | "joining";
            /**
             * Format: uint64
             * @description Milliseconds since its last response to the leader. For the leader itself, the time for which its disk has stalled, from 2 s on. Absent for a node that has not answered this leader yet, and without from_leader.
             */
            silentMs?: string;
            /** @description The version of its program. */
            version?: string;
        };
        /** @description A lasting failure of a node's background work. */
        NodeProblem: {
            /** @description audit_receiver, task, host or vm. */
            kind?: string;
            /** @description The last failure. */
            message?: string;
            /** @description The name of the receiver, the task or the host; for a VM, `PROJECT/NAME`. */
            name?: string;
            /** @description The next step for an admin. */
            remedy?: string;
        };
        /** @description A machine type that can be rented. */
        Offer: {
            /** @description Whether it has ARM CPUs. */
            arm?: boolean;
            /** @description The provider's name for it: `m7i.large`. */
            machine?: string;
            /**
             * Format: uint32
             * @description Memory, MiB.
             */
            memoryMib?: number;
            /**
             * Format: uint64
             * @description Millionths of the cluster's currency per hour, as corrected by AdjustPrices and SetPrice; 0 if the price is not known. Such a type is never chosen.
             */
            priceMicrosPerHour?: string;
            region?: string;
            /** @description Whether its CPUs are shared with other customers, and slow down under steady load. */
            shared?: boolean;
            /**
             * Format: uint64
             * @description The price of a spot machine of this type, in the same unit; 0 if the provider has none.
             */
            spotPriceMicrosPerHour?: string;
            /** Format: uint32 */
            vcpus?: number;
        };
        /** @description Regions of a provider. The regions of another cluster are its projects. */
        OfferedRegions: {
            /** @description Empty: all regions of a cloud. In another cluster: the provider's only project, or else the one with the same name. */
            names?: string[];
        };
        /** @description The resources that the credentials of a project may use for VMs, besides `nat` and the disks of hosts. Credentials for the whole cluster may use everything. */
        Offers: {
            /** @description Names of bridges on the hosts. */
            bridges?: string[];
            /** @description Keys of host labels, for placement rules. All values of these labels are allowed. */
            hostLabels?: string[];
            /** @description Names of storage pools. */
            pools?: string[];
            /** @description The ports of the hosts that may be published, such as `443,8000-8999,53/udp`, or `any` or `none`. In an update, an empty text keeps them. */
            ports?: string;
            /** @description Providers that machines may be rented from. This applies to all VMs of the project, even those that a cluster admin creates. */
            providers?: components["schemas"]["RentOffer"][];
        };
        /** @description A long-running task. */
        Operation: {
            /** @description The id of its backup, if it makes one. */
            backup?: string;
            /**
             * @description The class whose workers it needs: vm-operations, migrations, monitoring-alerts or cost-analysis.
             * @enum {string}
             */
            class: "vm-operations" | "migrations" | "monitoring-alerts" | "cost-analysis";
            /**
             * Format: date-time
             * @description RFC 3339.
             */
            createdAt: string;
            /** @description Whether it has ended. */
            done?: boolean;
            /**
             * Format: date-time
             * @description RFC 3339; empty until it has ended.
             */
            endedAt?: string;
            /** Format: uint64 */
            etag: string;
            /**
             * Format: uint32
             * @description Transient failures so far, or the number of failed child operations. When the setting operation-retries is used up, the operation is stuck.
             */
            failures?: number;
            /** @description The name of its host, if it has one. */
            host?: string;
            id: string;
            /**
             * @description create, start, stop, kill, reboot, pause, resume, delete, migrate, failover, drain, probe, restore, notify, snapshot, rollback, attach, detach, batch, move, backup, restore_backup, store_job, rebuild, remote_migrate, maintain, rotate_ca or shut_down.
             * @enum {string}
             */
            kind: "create" | "start" | "stop" | "kill" | "reboot" | "pause" | "resume" | "delete" | "migrate" | "failover" | "drain" | "probe" | "restore" | "notify" | "snapshot" | "rollback" | "attach" | "detach" | "batch" | "move" | "backup" | "restore_backup" | "store_job" | "rebuild" | "remote_migrate" | "maintain" | "rotate_ca" | "shut_down";
            /** @description How it ended, or what it is waiting for. */
            message?: string;
            /** @description The migration policy that applies; empty if none does. */
            migrationPolicy?: string;
            /** @description Its parent operation; empty if none. */
            parent?: string;
            /**
             * Format: uint32
             * @description Operations with a higher priority get a worker first. A point counts as much as three seconds of waiting.
             */
            priority?: number;
            /** @description How far a migration has copied the VM, a move the volume, or a backup or restore the disks. */
            progress?: components["schemas"]["CopyProgress"];
            project?: string;
            /** @description Whether it is waiting only for a worker. */
            ready?: boolean;
            /**
             * @description queued, running, unwinding, done, rolled_back or stuck. unwinding: it is being undone. stuck: it cannot continue until a person retries, resumes or abandons it.
             * @enum {string}
             */
            status: "queued" | "running" | "unwinding" | "done" | "rolled_back" | "stuck";
            /** @description The current step. docs/start/concepts.md lists the steps of each kind. */
            step?: string;
            /** @description The steps it has started, oldest first. */
            steps?: components["schemas"]["OperationStep"][];
            /** @description The name of its store, if it is a store's job. */
            store?: string;
            /** @description The trace of the call that requested it, 32 hexadecimal digits. */
            traceId?: string;
            /** @description The name of its VM, if it has one. */
            vm?: string;
            /** @description The name of its volume, if it moves one. */
            volume?: string;
        };
        OperationStep: {
            /**
             * Format: date-time
             * @description RFC 3339.
             */
            begunAt?: string;
            name?: string;
        };
        /** @description Disks on a host that belong to no VM that the cluster has there. They are kept until an admin deletes them. */
        Orphan: {
            /** @description The VM's name, if known. */
            name?: string;
            /** @description The id to delete it by. */
            orphan?: string;
            /** @description The VM's project, if known. */
            project?: string;
            /** @description Why they are orphaned. */
            reason?: string;
            /** @description Whether their guest is still running. */
            running?: boolean;
            /**
             * Format: date-time
             * @description When they were orphaned, RFC 3339; empty if they are still in place.
             */
            since?: string;
            /**
             * Format: uint64
             * @description Disk space that they take.
             */
            sizeBytes?: string;
            /** @description The id of the VM that the disks belonged to. */
            vm?: string;
        };
        /** @description A volume or a VM's own disks, on a host or in a pool, that the cluster does not use. */
        OrphanedDisk: {
            /** @description Whether it is encrypted. */
            encrypted?: boolean;
            /** @description Whether it may belong to another cluster: it is in a pool, and no host that responded has used it. */
            foreign?: boolean;
            /** @description The host that adopts or deletes it. */
            host?: string;
            /** @description vm or volume. */
            kind?: string;
            /** @description The name of that VM or volume, if known. */
            name?: string;
            /** @description The id to adopt or delete it by. */
            orphan?: string;
            /** @description The id of the VM or volume that it belonged to. */
            owner?: string;
            /** @description Its pool; empty if it is on the host. */
            pool?: string;
            /** @description The project of that VM or volume, if known. */
            project?: string;
            /** @description Why it is orphaned. */
            reason?: string;
            /**
             * Format: uint64
             * @description The total size of its disks as a guest sees them, MiB; absent if it is unknown.
             */
            sizeMib?: string;
            /** @description unused, running (its VM's guest runs on the host), in_use (another process has it open), incomplete or unreadable. */
            status?: string;
        };
        /** @description The response to an accepted change. */
        Outcome: {
            /**
             * Format: uint64
             * @description Only in a dry run: identifies the objects that the change acts on, and its losses. See Mutation.
             */
            fingerprint?: string;
            /** @description Equals `key` of the object's change in the event at `revision`. */
            key?: string;
            /** @description The kind of object that changed, such as `vm` or `image`. */
            kind?: string;
            /** @description The first 100 losses of the change or its dry run. A retry has none. */
            losses?: components["schemas"]["Loss"][];
            /**
             * Format: uint32
             * @description The number of further losses.
             */
            moreLosses?: number;
            /** @description The object's id, or its name if it has no id. */
            object?: string;
            /** @description The operation to wait for, if the change takes time. A dry run has none. */
            operation?: string;
            /**
             * Format: uint64
             * @description The revision of the change: a read with it as min_revision sees the change.
             */
            revision: string;
            /** @description Only in a dry run: whether every object would stay as it is. */
            unchanged?: boolean;
            /** @description The first 100 warnings about the change or its dry run. A retry has none. */
            warnings?: components["schemas"]["Warning"][];
        };
        PauseVmGroupRequest: {
            mutation?: components["schemas"]["Mutation"];
            project?: string;
            /** @description Name or id. */
            vmGroup?: string;
        };
        /** @description A screenshot of a guest. */
        Picture: {
            /**
             * Format: byte
             * @description A PNG file.
             */
            png?: string;
        };
        /** @description Rules for where a VM may run. They apply when it is placed or migrated; a running VM is not moved to satisfy them. */
        PlacementRules: {
            /** @description Anti-affinity: the VM and VMs of its project that have these labels are kept apart. */
            apartFrom?: {
                [key: string]: string;
            };
            /** @description Agreements that its host must be under, such as hipaa or soc2. The host's label of each name must be a date that has not passed. */
            attested?: string[];
            /** @description The countries that the VM and its disks may be in: codes by ISO 3166-1, such as DE, or names of territories, such as eu. The host's label `country` must be one of them. Empty for anywhere. */
            countries?: string[];
            /** @description The host label that names a failure domain, such as rack: near then means the same domain, apart_from and prefer_apart_from another one. If empty, each host is its own domain. */
            domain?: string;
            /** @description Labels that the host must have. */
            hostLabels?: {
                [key: string]: string;
            };
            /** @description The longest round trip from its host to each of these locations, milliseconds. */
            latencyMs?: {
                [key: string]: number;
            };
            /** @description Affinity: the VM is placed with VMs of its project that have these labels, if there are any. */
            near?: {
                [key: string]: string;
            };
            /** @description Soft anti-affinity: of the suitable hosts, those with the fewest VMs of its project that have these labels come first. It excludes no host. */
            preferApartFrom?: {
                [key: string]: string;
            };
            /**
             * @description spread or pack: which of the suitable hosts is chosen. spread, the default: the emptiest. pack: the fullest.
             * @enum {string}
             */
            scoring?: "spread" | "pack";
        };
        PlanChangesRequest: {
            /** @description At most 1,000. Each is planned as if those before it had been made, unless they were refused. */
            calls?: components["schemas"]["PlannedCall"][];
        };
        PlanChangesResponse: {
            /** @description One for each call, in order. */
            results?: components["schemas"]["PlannedResult"][];
        };
        PlanMaintenanceRequest: {
            options?: components["schemas"]["MaintenanceOptions"];
        };
        PlanRecoveryRequest: {
            options?: components["schemas"]["RecoveryOptions"];
        };
        PlanVmGroupRequest: {
            /** @description The name of a new or an existing group. */
            name?: string;
            /** @description As in PlanVmsRequest. */
            networks?: components["schemas"]["CreateNetworkRequest"][];
            /** @description As in PlanVmsRequest. */
            omitSecrets?: boolean;
            project?: string;
            spec?: components["schemas"]["VmGroupSpec"];
        };
        PlanVmsRequest: {
            /** @description As in UpdateVmRequest. */
            exact?: boolean;
            freshness?: components["schemas"]["Freshness"];
            /** @description Networks that the VMs need, at most 1,000; `mutation` is ignored. The plan assumes that the missing ones are created first, and that the others get these routed prefixes. The call fails if one of them would be refused. */
            networks?: components["schemas"]["CreateNetworkRequest"][];
            /** @description Leave out the old and new values of secrets, such as user data. */
            omitSecrets?: boolean;
            /** @description At most 1,000. Each is planned as if those before it had been applied. */
            vms?: components["schemas"]["WantedVm"][];
        };
        PlanVmsResponse: {
            /**
             * Format: uint64
             * @description The revision that the plan is based on.
             */
            revision?: string;
            vms?: components["schemas"]["PlannedVm"][];
        };
        /** @description A call in a plan: one that has a `mutation`, or one that gets an object. */
        PlannedCall: {
            /** @description Its name without the service, such as `DeleteVm` or `GetVm`. */
            method?: string;
            /** @description Its whole request message as JSON. `mutation` is ignored. */
            request?: string;
        };
        /** @description The error that a call would get. */
        PlannedRefusal: {
            /**
             * Format: int32
             * @description A gRPC status code.
             */
            code?: number;
            /**
             * Format: byte
             * @description A google.rpc.Status, as in grpc-status-details-bin.
             */
            details?: string;
            message?: string;
            /** @description The stable reason, such as DELETION_PROTECTED. */
            reason?: string;
        };
        /** @description The result of a call in a plan. It has either an outcome, an object or a refusal. */
        PlannedResult: {
            /** @description The response to a read, as JSON and without its secrets. */
            object?: string;
            /** @description The response to a change, as in its dry run. */
            outcome?: components["schemas"]["Outcome"];
            refusal?: components["schemas"]["PlannedRefusal"];
            /** @description Whether the plan cannot foresee the end of the change's operation, as for a copy of disks. Later calls may be refused only for that reason. */
            unfinished?: boolean;
        };
        /** @description The planned result for one VM, or one VM group. */
        PlannedVm: {
            /**
             * @description create, update, unchanged or refused.
             * @enum {string}
             */
            action: "create" | "update" | "unchanged" | "refused";
            /** @description The changes to an existing VM, field by field. */
            changes?: components["schemas"]["FieldChange"][];
            /**
             * Format: uint64
             * @description Its price on that host, as in Vm.
             */
            costMicrosPerHour?: string;
            /** @description The fields of the spec that would change. */
            fields?: string[];
            /** @description The host it is on, or would be placed on. */
            host?: string;
            /** @description Whether each host could take it, the best candidate first. Only if it is the only VM in the plan. */
            hosts?: components["schemas"]["HostVerdict"][];
            /** @description The losses that the change would cause. */
            losses?: components["schemas"]["Loss"][];
            /** @description Why it is refused, or why no host can take it. */
            message?: string;
            name?: string;
            project?: string;
            /** @description The machine that is, or would be, rented for it, if that host is a zone of a provider. */
            rental?: components["schemas"]["Rental"];
            /**
             * @description When the change takes effect: live, next_start or rollout; empty if there is none. rollout: a group replaces its VMs.
             * @enum {string}
             */
            takes?: "live" | "next_start" | "rollout";
            /** @description The fields at fault, if it is refused because of them. */
            violations?: components["schemas"]["FieldViolation"][];
            /** @description As in Outcome. */
            warnings?: components["schemas"]["Warning"][];
        };
        /** @description A storage pool that several hosts share: a directory such as an NFS mount, a Ceph pool, or a volume group on a SAN. */
        Pool: {
            /**
             * Format: uint64
             * @description The most that can be allocated, MiB: its size, with the overcommit of the setting pool-overcommit-percent.
             */
            readonly bookableMib?: string;
            /**
             * Format: uint64
             * @description Size of all disks in it, MiB. They take only what was written to them.
             */
            readonly bookedMib?: string;
            /**
             * Format: uint64
             * @description 0 for a pool that is only in `cluster.toml`.
             */
            readonly etag?: string;
            /**
             * Format: uint64
             * @description Free space, MiB; absent until a host has reported it. It is reported in steps of 2 % of the size.
             */
            readonly freeMib?: string;
            /** @description The hosts that see it under this name. */
            readonly hosts?: string[];
            /** @description Its identity, from the marker file in the directory. */
            readonly id: string;
            /** @description directory, ceph or lvm. */
            readonly kind?: string;
            /** @description Its directory on each host, `rbd:POOL?user=NAME` or `lvm:GROUP`. Empty for a pool that is only in `cluster.toml`. */
            location?: string;
            /** @description The hosts that should have it, and do not see it: it is not mounted there, for example. */
            readonly missingOn?: string[];
            /** @description The name that hosts have for it. */
            name: string;
            /** @description The ids of other pools that hosts have under the same name. VMs and volumes in one of them are not in the others. */
            readonly namesakes?: string[];
            /** @description The hosts that should have it. Empty for all hosts that are not far, also future ones. */
            onlyHosts?: string[];
            /** @description The reachable hosts to which it does not respond. Their VMs with disks in it wait. */
            readonly silentFor?: string[];
            /**
             * Format: uint64
             * @description Size, MiB; absent until a host has reported it.
             */
            readonly sizeMib?: string;
        };
        PostVmGroupLoadRequest: {
            /**
             * Format: double
             * @description The load of the whole group, such as the length of a queue: 0 to 1,000,000,000. Required.
             */
            load?: number;
            project?: string;
            /** @description The group's name. */
            vmGroup?: string;
        };
        PostVmGroupLoadResponse: Record<string, never>;
        PreviewDrainResponse: {
            vms?: components["schemas"]["DrainRow"][];
        };
        ProbeHostsRequest: {
            /** @description monitoring-alerts, the default, or cost-analysis. */
            class?: string;
            /** @description Names of hosts; empty for all that are reachable. */
            hosts?: string[];
            mutation?: components["schemas"]["Mutation"];
        };
        /** @description A namespace for VMs, images, locks and credentials, with a quota. */
        Project: {
            /** @description Whether its VMs get advice, and whether that is applied automatically. */
            advice?: components["schemas"]["AdvicePolicy"];
            /** @description Its monthly budget for rented machines, and what is taken. */
            budget?: components["schemas"]["Budget"];
            /** @description The label of VMs by which its bills are split; empty for none. */
            costLabel?: string;
            /** @description Notes for people. */
            description?: string;
            /** @description The devices of hosts that its VMs may have. */
            deviceQuota?: components["schemas"]["DeviceQuota"];
            /** @description The devices that its VMs have or wait for, by kind. */
            readonly deviceUsage?: {
                [key: string]: number;
            };
            /** @description The highest rates of the disks of each of its VMs, also of those that run already. Rented machines are exempt. */
            diskLimits?: components["schemas"]["DiskLimits"];
            /** Format: uint64 */
            readonly etag: string;
            /** @description Whether its VMs on `nat` are cut off from those of other projects on the same host. */
            isolated?: boolean;
            name: string;
            /** @description Whether its new VMs on `nat` get a network that spans hosts, where the hosts can do that. If not, they get their host's NAT until ConvertNat. */
            readonly natSpansHosts?: boolean;
            /** @description The bridges, pools, host labels and providers that its own credentials may use. */
            offers?: components["schemas"]["Offers"];
            /** @description The most that it may use. */
            quota?: components["schemas"]["Quota"];
            /** @description Whether its new VMs and volumes must be encrypted. */
            requiresEncryption?: boolean;
            /** @description The project's current usage. A VM counts until it is deleted, also while it is stopped. */
            readonly usage?: components["schemas"]["Usage"];
            /**
             * Format: uint32
             * @description Number of VMs in it.
             */
            readonly vms?: number;
        };
        ProtectBackupRequest: {
            /** @description The backup's id, or at least its last 8 characters. */
            backup?: string;
            mutation?: components["schemas"]["Mutation"];
            project?: string;
            /** @description False to remove the protection. */
            protected?: boolean;
        };
        ProtectVmRequest: {
            mutation?: components["schemas"]["Mutation"];
            project?: string;
            /** @description False to end the protection. */
            protected?: boolean;
            /** @description Name or id of a VM of a group. */
            vm?: string;
        };
        /** @description An account at a cloud. Each of its zones is a host on which VMs run in rented machines. */
        Provider: {
            /** @description The account, as the cloud names it. */
            readonly account?: string;
            /** @description Its monthly budget for all projects, and what is taken. */
            budget?: components["schemas"]["Budget"];
            /**
             * Format: uint64
             * @description The cost of all rented machines with their disks and addresses, in the unit of `price_micros_per_hour`. It is the sum of their VMs' costs, without traffic.
             */
            readonly costMicrosPerHour?: string;
            /**
             * Format: date-time
             * @description When its credentials were entered, RFC 3339.
             */
            readonly credentialsAt?: string;
            /** @description The cluster's currency, in which all its prices are; see Currency. */
            readonly currency?: string;
            /** @description The URL of its API; empty for the vendor's own. */
            endpoint?: string;
            /** Format: uint64 */
            readonly etag: string;
            /**
             * Format: uint32
             * @description Machines in the account that do not belong to this cluster. They are never touched.
             */
            readonly foreign?: number;
            readonly id: string;
            readonly images?: components["schemas"]["MappedImage"][];
            /** @description aws, azure, google, hetzner, openstack, proxmox, novacron or simulator. */
            kind: string;
            /**
             * Format: uint32
             * @description Machines that are rented.
             */
            readonly machines?: number;
            /** @description Why it is not ready, and what to do. */
            readonly message?: string;
            name: string;
            /** @description Its options, by `NAME` or `REGION/NAME`; see CreateProviderRequest. */
            options?: {
                [key: string]: string;
            };
            /**
             * Format: uint64
             * @description The most that all rented machines may cost together, millionths of the cluster's currency per hour.
             */
            priceMaxMicrosPerHour?: string;
            /**
             * Format: uint64
             * @description The price of all rented machines, millionths of the cluster's currency per hour.
             */
            readonly priceMicrosPerHour?: string;
            /**
             * Format: int32
             * @description The adjustment of its list prices, percent; a discount is negative.
             */
            pricePercent?: number;
            /** @description Machine types whose price was set by SetPrice. */
            readonly prices?: components["schemas"]["CorrectedPrice"][];
            /** @description The regions that it uses. One that has machines cannot be removed. */
            regions?: string[];
            /** @description ready, refused or on_hold. refused: the cloud refuses the credentials. on_hold: the cluster was recovered or restored, and changes nothing there until ConfirmProvider. */
            readonly status: string;
            /** @description The prices of disks, addresses and egress in each of its regions. */
            readonly tariffs?: components["schemas"]["Tariff"][];
            /** @description Whether hosts may be rented there; see TrustProvider. */
            readonly trustsHosts?: boolean;
            /**
             * Format: uint32
             * @description Virtual CPUs that are rented.
             */
            readonly vcpus?: number;
            /**
             * Format: uint32
             * @description The most virtual CPUs that may be rented at one time.
             */
            vcpusMax?: number;
            readonly zones?: components["schemas"]["Zone"][];
        };
        /** @description A class of operations, with its queue and its workers. */
        Queue: {
            /**
             * @description vm-operations, migrations, monitoring-alerts or cost-analysis.
             * @enum {string}
             */
            class: "vm-operations" | "migrations" | "monitoring-alerts" | "cost-analysis";
            /** @description The operation that gets the next worker; empty if none waits. */
            next?: string;
            /**
             * Format: uint64
             * @description How long the next operation has waited, in milliseconds of lease time.
             */
            nextWaitedMs?: string;
            /**
             * Format: uint64
             * @description Operations that are running.
             */
            running?: string;
            /**
             * @description high, medium, low or batch.
             * @enum {string}
             */
            urgency: "high" | "medium" | "low" | "batch";
            /**
             * Format: uint64
             * @description Operations that wait for a worker.
             */
            waiting?: string;
            /**
             * Format: uint64
             * @description How many operations may run at once now.
             */
            workers?: string;
            /**
             * Format: uint64
             * @description The number of workers it can grow to. A setting.
             */
            workersMax?: string;
            /**
             * Format: uint64
             * @description The number of workers while few operations wait. A setting.
             */
            workersMin?: string;
        };
        /** @description The most that a project may use. An absent field is not limited. */
        Quota: {
            /**
             * Format: uint64
             * @description Disk space, MiB.
             */
            diskMib?: string;
            /**
             * Format: uint64
             * @description Memory, MiB.
             */
            memoryMib?: string;
            /**
             * Format: uint64
             * @description Operations that have not ended.
             */
            operations?: string;
            /**
             * Format: uint64
             * @description Snapshots that users have taken. Those of policies and backups do not count.
             */
            snapshots?: string;
            /** Format: uint64 */
            vcpus?: string;
            /** Format: uint64 */
            vms?: string;
        };
        /** @description The price of a VM in one place. Prices are millionths of the cluster's currency per hour. */
        Quote: {
            /** Format: uint64 */
            addressMicrosPerHour?: string;
            /** @description The label `country`. */
            country?: string;
            /** Format: uint64 */
            diskMicrosPerHour?: string;
            /** Format: uint64 */
            egressMicrosPerHour?: string;
            /** @description The names of the own hosts that have this price. */
            hosts?: string[];
            /** @description The cheapest machine type that is large enough; empty for own hosts. */
            machine?: string;
            /**
             * Format: uint64
             * @description The machine, or the share of an own host.
             */
            machineMicrosPerHour?: string;
            /**
             * Format: uint32
             * @description Memory, MiB.
             */
            memoryMib?: number;
            /**
             * Format: uint64
             * @description The sum of these four.
             */
            microsPerHour?: string;
            /** @description The provider's name; empty for own hosts. */
            provider?: string;
            /** @description The provider's region, or the label `region` of own hosts. */
            region?: string;
            /** Format: uint32 */
            vcpus?: number;
        };
        ReadAuditChainResponse: {
            /** @description The next records as they are stored, each a JSON object. Empty at the end. */
            lines?: string[];
        };
        ReadGuestFileRequest: {
            /**
             * Format: uint64
             * @description A multiple of 512 KiB.
             */
            offset?: string;
            /** @description The absolute path of a regular file. */
            path?: string;
            /** @description Empty for `default` or, with the credential of a project, for that one. */
            project?: string;
            /** @description Name or id. */
            vm?: string;
        };
        /** @description A chunk of a file. */
        ReadGuestFileResponse: {
            /**
             * Format: byte
             * @description 512 KiB; less only at the end of the file.
             */
            data?: string;
            /**
             * Format: uint64
             * @description The size of the whole file.
             */
            sizeBytes?: string;
            /** @description If it differs between two chunks, the file has changed in between. */
            version?: string;
        };
        /** @description A range of a disk. All that its extents leave out reads as zeros. */
        ReadSnapshotResponse: {
            /**
             * Format: byte
             * @description The content of the extents that are not zeros, one after the other.
             */
            data?: string;
            extents?: components["schemas"]["BlockExtent"][];
            /**
             * Format: uint64
             * @description 0 at the disk's end.
             */
            nextOffset?: string;
            /**
             * Format: uint32
             * @description The disk's size, MiB.
             */
            sizeMib?: number;
        };
        RebootVmRequest: {
            /** @description Reset the guest at once, without a shutdown. Data that it has not written to disk is lost. */
            force?: boolean;
            mutation?: components["schemas"]["Mutation"];
            project?: string;
            /** @description Name or id. */
            vm?: string;
        };
        RebuildVmRequest: {
            /**
             * Format: uint64
             * @description The rebuild is refused if the VM has another etag; 0 to skip the check.
             */
            etag?: string;
            /** @description The image for the new root disk; empty for the image in the VM's spec. */
            image?: string;
            mutation?: components["schemas"]["Mutation"];
            /** @description The VM's name or id. */
            name?: string;
            project?: string;
            /** @description New cloud-init user data; absent to keep the VM's, empty for none. */
            userData?: string;
            /**
             * Format: byte
             * @description New user data that is not text, such as a gzip file; instead of user_data.
             */
            userDataBytes?: string;
        };
        /** @description A mail address, webhook or Alertmanager that is notified of alerts. */
        Receiver: {
            /** @description The CAs of the server's certificate, PEM. Empty for those that the leader's machine trusts. */
            caPem?: string;
            /** @description Whether it is in the `cluster.toml` of the responding node, and can be changed only there. */
            readonly configured?: boolean;
            /**
             * Format: uint64
             * @description 0 if it is in `cluster.toml`.
             */
            readonly etag?: string;
            /** @description The sender of mail. */
            from?: string;
            /**
             * @description mail, webhook or alertmanager.
             * @enum {string}
             */
            kind: "mail" | "webhook" | "alertmanager";
            /**
             * @description info, warning or critical: the lowest severity that it gets.
             * @enum {string}
             */
            minSeverity: "info" | "warning" | "critical";
            name: string;
            /** @description The scheme, host and port of its URL. The rest may be a secret, and is never returned. */
            readonly server: string;
            /** @description The recipients of mail. */
            to?: string[];
            /** @description The login at the mail server. */
            user?: string;
        };
        /** @description A recovery or a rehearsal, and its report. */
        Recovery: {
            /**
             * Format: date-time
             * @description RFC 3339.
             */
            begunAt?: string;
            /** @description Its rented hosts. */
            hosts?: components["schemas"]["RecoveryHost"][];
            /**
             * @description recovery or rehearsal.
             * @enum {string}
             */
            kind: "recovery" | "rehearsal";
            /** @description In the plan of a recovery: the hosts that it confirms dead. */
            lostHosts?: string[];
            /** @description The machines that it rents; absent if none. */
            machines?: components["schemas"]["RecoveryMachines"];
            /** @description The work that it leaves to an admin. */
            notes?: string[];
            /**
             * Format: uint32
             * @description It counts the cluster's recoveries and rehearsals from 1.
             */
            number: number;
            /**
             * @description planned, running, passed, failed or cancelled. It has failed if a VM has, or a rehearsal has left a host billed.
             * @enum {string}
             */
            result: "planned" | "running" | "passed" | "failed" | "cancelled";
            /**
             * @description hosts, restoring, cleaning or ended. cleaning: a rehearsal deletes its copies, and returns its hosts.
             * @enum {string}
             */
            step: "hosts" | "restoring" | "cleaning" | "ended";
            store: string;
            /**
             * Format: uint64
             * @description The time until each VM was up or had failed; absent until then.
             */
            tookMs?: string;
            /** @description By project and name. */
            vms?: components["schemas"]["RecoveryVm"][];
        };
        /** @description A rented host of a recovery. */
        RecoveryHost: {
            /** @description The addresses of its machine, at which it serves the published ports after a recovery. */
            addresses?: string[];
            message?: string;
            name?: string;
            /** @description As in RentedHost. */
            status?: string;
        };
        /** @description The machines of a recovery, which are all alike. */
        RecoveryMachines: {
            /** Format: uint32 */
            count?: number;
            /** Format: uint32 */
            diskMib?: number;
            /** @description If this type is sold out, a host gets another of at least its size, for up to a quarter more. */
            machine?: string;
            /** Format: uint32 */
            memoryMib?: number;
            /**
             * Format: uint64
             * @description The price of all, with disks and addresses, millionths of the cluster's currency per hour.
             */
            priceMicrosPerHour?: string;
            /** @description Empty if the provider was deleted since. */
            provider?: string;
            region?: string;
            /**
             * Format: uint32
             * @description These are of each machine.
             */
            vcpus?: number;
        };
        /** @description The choices for a recovery or a rehearsal. */
        RecoveryOptions: {
            /** @description The check of each VM that has none in `checks`: tcp:PORT, http:PORT/PATH or agent. Empty: its guest only has to run. */
            check?: string;
            /** @description The checks of single VMs, by name. */
            checks?: {
                [key: string]: string;
            };
            /** @description Begin although the store has a newer backup of the cluster than the one that was restored. */
            ignoreNewerState?: boolean;
            /** @description Rent hosts even in a place that the rules of a VM exclude. Such a VM is not restored there. */
            ignorePlaces?: boolean;
            /** @description An image of Debian that is mapped at the provider. Default: `debian-` and the release of the node that responds. */
            image?: string;
            /** @description The only machine type; empty for the one that holds the VMs at the lowest price. */
            machine?: string;
            /** @description Only the VMs of these projects; empty for all. */
            projects?: string[];
            /** @description Name or id of the provider at which hosts are rented; empty to use the cluster's hosts. */
            provider?: string;
            /** @description Required if the provider has several. */
            region?: string;
            /** @description Restore copies of all VMs into private networks, check them, and remove them again. Otherwise the VMs of lost hosts are restored under their own ids. */
            rehearsal?: boolean;
            /** @description The name of the store with the backups. */
            store?: string;
            /**
             * Format: uint32
             * @description The time for each VM to come up, once it has its disks; 0 for 10 minutes.
             */
            timeoutSeconds?: number;
            /**
             * Format: uint32
             * @description The time after which it gives up; 0 for 4 hours in a rehearsal, and otherwise 2 days.
             */
            withinSeconds?: number;
        };
        /** @description A VM in a recovery. */
        RecoveryVm: {
            /**
             * Format: uint64
             * @description The age of that backup when the recovery began.
             */
            ageSeconds?: string;
            /** @description The id of its backup; empty if it has none, or comes from its image. */
            backup?: string;
            /** @description The ways in which it differs from the VM that was lost. */
            changes?: string[];
            /** @description Its check; empty if its guest only has to run. */
            check?: string;
            id: string;
            /** @description Why it is skipped or has failed, or what it waits for. */
            message?: string;
            name: string;
            project: string;
            /**
             * @description waiting, restoring, booting, up, stopped, skipped or failed. stopped: it is restored, and was not running before.
             * @enum {string}
             */
            state: "waiting" | "restoring" | "booting" | "up" | "stopped" | "skipped" | "failed";
            /**
             * Format: uint64
             * @description The time from the beginning until it was up.
             */
            upMs?: string;
        };
        RefreshAdviceRequest: {
            mutation?: components["schemas"]["Mutation"];
        };
        RehearseStandbyRequest: {
            mutation?: components["schemas"]["Mutation"];
            project?: string;
        };
        /** @description The options of a migration to another cluster. */
        RemoteOptions: {
            /**
             * Format: uint32
             * @description How long this cluster keeps a passive copy of the VM; at most a year. Absent: 7 days.
             */
            keepSeconds?: number;
            /** @description Networks that have another name there, as in `Nic.network`. */
            networks?: {
                [key: string]: string;
            };
            /** @description Pools that have another name there. An empty name puts the disks on the VM's host. */
            pools?: {
                [key: string]: string;
            };
        };
        RemoveMemberRequest: {
            group?: string;
            issuer?: string;
            mutation?: components["schemas"]["Mutation"];
            /** @description As in AddMember. */
            project?: string;
            user?: string;
        };
        RenameVmRequest: {
            mutation?: components["schemas"]["Mutation"];
            /** @description The VM's present name, or its id. */
            name?: string;
            /** @description The name that it gets; no other VM of the project may have it. */
            newName?: string;
            project?: string;
        };
        RenameVolumeRequest: {
            mutation?: components["schemas"]["Mutation"];
            /** @description The name that it gets; no other volume of the project may have it. */
            newName?: string;
            project?: string;
            /** @description Name or id. */
            volume?: string;
        };
        /** @description Limits on the machine that may be rented for a VM. */
        Rent: {
            /** @description The only machine type, as the provider names it; empty for the cheapest that is large enough. */
            machine?: string;
            /** @description Only a machine in which KVM works. It cannot change while the VM has a machine. */
            nested?: boolean;
            /**
             * Format: uint64
             * @description The most that its machine may cost, millionths of the cluster's currency per hour.
             */
            priceMaxMicrosPerHour?: string;
            /** @description The name of the only provider to rent from; empty for any. */
            provider?: string;
            /** @description The only region, as the provider names it; empty for any. */
            region?: string;
            /** @description Also types whose CPUs are shared with other customers: cheaper, and slow under steady load. */
            sharedCpus?: boolean;
            /** @description Only a spot machine: cheaper, but the provider can preempt it at any time, which destroys its disks. With failover rebuild, the VM is then created again. */
            spot?: boolean;
            /** @description The only zone, as the provider names it; empty for any. */
            zone?: string;
        };
        RentHostRequest: {
            /**
             * Format: uint32
             * @description The size of the disk for its system, images and VMs, MiB; at least 10 GiB.
             */
            diskMib?: number;
            /** @description The work that it takes. */
            far?: components["schemas"]["Far"];
            /** @description Rent it even in a place that the rules of a VM exclude. Every node has the user data of all VMs. */
            ignorePlaces?: boolean;
            /** @description An image of Debian that is mapped at the provider. Default: `debian-` and the release of the node that responds. */
            image?: string;
            /** @description The only machine type; empty for the cheapest that is large enough and can run guests. */
            machine?: string;
            /**
             * Format: uint32
             * @description The least memory, MiB; at least 2 GiB.
             */
            memoryMib?: number;
            mutation?: components["schemas"]["Mutation"];
            /** @description At most 24 characters. Default: the provider's name and a number. */
            name?: string;
            /**
             * Format: uint64
             * @description The most that its machine may cost, millionths of the cluster's currency per hour; 0 for a quarter more than the cheapest type.
             */
            priceMaxMicrosPerHour?: string;
            /** @description Name or id of a provider that is trusted with hosts. */
            provider?: string;
            /** @description Required if the provider has several. */
            region?: string;
            /**
             * Format: date-time
             * @description When its return begins, RFC 3339; empty for no end.
             */
            until?: string;
            /**
             * Format: uint32
             * @description The least number of virtual CPUs.
             */
            vcpus?: number;
            /** @description The only zone; empty for any. */
            zone?: string;
        };
        /** @description A project's spending limits at a provider. */
        RentOffer: {
            /**
             * Format: uint64
             * @description The most that all its machines there may cost together, millionths of the cluster's currency per hour.
             */
            priceMaxMicrosPerHour?: string;
            /** @description The provider's name. */
            provider?: string;
            /** @description The regions to which the offer is limited. In a request, absent keeps those that the offer has. */
            regions?: components["schemas"]["OfferedRegions"];
            /**
             * Format: uint64
             * @description The most that the machine of one VM may cost, millionths of the cluster's currency per hour.
             */
            vmPriceMaxMicrosPerHour?: string;
        };
        /** @description A rented machine. */
        Rental: {
            /** @description Its type, as the provider names it. A change of the VM's size takes effect at its next start. */
            machine?: string;
            /**
             * Format: uint64
             * @description For a spot machine, what an ordinary machine of this type costs, millionths of the cluster's currency per hour; 0 if that is not known.
             */
            ordinaryPriceMicrosPerHour?: string;
            /**
             * Format: uint64
             * @description Its price, millionths of the cluster's currency per hour, without disks and address.
             */
            priceMicrosPerHour?: string;
            /** @description The name of the provider. */
            provider?: string;
            /** @description Whether it is a spot machine, which the provider can preempt at any time. */
            spot?: boolean;
        };
        /** @description A machine at a provider that runs NovaCron, and is a host of the cluster. Its node is far. */
        RentedHost: {
            /**
             * Format: date-time
             * @description When its machine was deleted, RFC 3339.
             */
            endedAt?: string;
            /** @description The work that it takes. */
            far?: components["schemas"]["Far"];
            /** @description Whether its node has joined, and so has had the cluster's keys on its disk. */
            hasJoined?: boolean;
            /** @description Also the id of the VM that stands for its machine, in the project `rented-hosts`. */
            id: string;
            /**
             * Format: date-time
             * @description When its return begins if it stays empty, RFC 3339; empty unless it is empty.
             */
            idleUntil?: string;
            /** @description The type of its machine; empty while it has none. */
            machine?: string;
            /** @description What it waits for, or why it was returned. */
            message?: string;
            /** @description Also the name of its node, of its host and of that VM. */
            name: string;
            /**
             * Format: uint64
             * @description The price of its machine with disk and address, millionths of the cluster's currency per hour.
             */
            priceMicrosPerHour?: string;
            provider: string;
            /**
             * Format: date-time
             * @description When it was requested, RFC 3339.
             */
            rentedAt?: string;
            /**
             * @description installing, ready, returning, deleting or ended. returning: it is being emptied. ended: nothing is billed any more.
             * @enum {string}
             */
            status: "installing" | "ready" | "returning" | "deleting" | "ended";
            /**
             * Format: date-time
             * @description When its return begins, RFC 3339; empty if it has no end.
             */
            until?: string;
            /**
             * Format: uint32
             * @description Instances on it.
             */
            vms?: number;
            /** @description The zone of its machine, as the provider names it; empty while it has none. */
            zone?: string;
        };
        /** @description A copy of a VM's disks on another host. A backup policy with `replica` keeps it up to date. */
        Replica: {
            /**
             * Format: uint64
             * @description The writes that a failover would lose at most, seconds. Absent without a complete replica.
             */
            ageSeconds?: string;
            /**
             * Format: date-time
             * @description The VM's last failover from a replica, RFC 3339; empty if there was none.
             */
            failedOverAt?: string;
            /** @description The host of the complete replica; empty if there is none. */
            host?: string;
            /**
             * Format: uint64
             * @description The writes that this failover has lost at most, seconds.
             */
            lostSeconds?: string;
            /**
             * Format: uint32
             * @description The age up to which the VM restarts from the replica by itself.
             */
            maxAgeSeconds?: number;
            /** @description The reason for the state, or the error of the last attempt. */
            message?: string;
            /** @description The policy's name; empty if the VM has none. */
            policy?: string;
            project?: string;
            /** @description The lost host whose newer disks become a snapshot when it is back; empty if there is none. */
            rescueHost?: string;
            /**
             * Format: uint64
             * @description The traffic of all complete updates, without that of failed attempts.
             */
            sentBytes?: string;
            /**
             * @description ok, copying, overdue, unsupported, blocked or waiting. With `blocked` the VM could not start on the replica's host. With `waiting` the VM's host is lost, and the VM does not restart by itself.
             * @enum {string}
             */
            state: "ok" | "copying" | "overdue" | "unsupported" | "blocked" | "waiting";
            /**
             * Format: uint64
             * @description The revision at which its last complete update began; 0 if there is none.
             */
            updatedRevision?: string;
            /** @description The host that is receiving an update; empty if none is. */
            updatingHost?: string;
            /** @description The VM's name. */
            vm?: string;
        };
        /** @description How long one resource lasts. Values are CPUs or bytes. */
        ResourceCapacity: {
            /**
             * Format: float
             * @description Allocated now, including the added VMs.
             */
            allocated?: number;
            /**
             * Format: uint32
             * @description How much of the existing hardware is in use now, if that is known.
             */
            busyPercent?: number;
            /**
             * Format: float
             * @description The most that can be allocated, without the hosts in reserve.
             */
            capacity?: number;
            /**
             * Format: uint32
             * @description Days until the upper edge of the band reaches the capacity.
             */
            earliestDays?: number;
            /**
             * Format: uint32
             * @description Days until it is full; 0 if it is full now. Not set if that is more than five years away, or unknown.
             */
            fullInDays?: number;
            /**
             * Format: float
             * @description The expected change of `allocated` in 30 days. Not set if there is no forecast.
             */
            growthPerMonth?: number;
            /**
             * Format: uint32
             * @description Days until the lower edge of the band reaches the capacity.
             */
            latestDays?: number;
            /** @description The highest allocation of each of the last 30 days, oldest first. */
            measured?: components["schemas"]["MeasuredPoint"][];
            /** @description Now and each of the next 60 days; empty if there is no forecast. */
            points?: components["schemas"]["ForecastPoint"][];
            /** @description The name of a pool. */
            pool?: string;
            /**
             * @description memory, cpus, disk or pool.
             * @enum {string}
             */
            resource: "memory" | "cpus" | "disk" | "pool";
        };
        /** @description The forecast of one resource. Values are CPUs, bytes, or bytes per second received and sent. */
        ResourceForecast: {
            /**
             * Format: uint32
             * @description The share of `measured` that was not above yesterday's `high`.
             */
            heldPercent?: number;
            /** @description Empty if there is no forecast. */
            horizons?: components["schemas"]["ForecastHorizon"][];
            /**
             * Format: float
             * @description How much the VM or host has; 0 for the network.
             */
            limit?: number;
            /** @description The last 24 hours, oldest first. Periods without measurements are omitted. */
            measured?: components["schemas"]["MeasuredPoint"][];
            /** @description The next 24 hours; empty if there is no forecast. */
            points?: components["schemas"]["ForecastPoint"][];
            /**
             * @description cpus, memory or network.
             * @enum {string}
             */
            resource: "cpus" | "memory" | "network";
            /** @description The measurement that was furthest above yesterday's `high`, if any was. */
            worstMiss?: components["schemas"]["MeasuredPoint"];
            /** @description The forecast for the last 24 hours, from the measurements before them; empty if those were too few. */
            yesterday?: components["schemas"]["ForecastPoint"][];
        };
        /** @description Attaches disks of a backup to a VM as new volumes, so that its guest can copy files from them. */
        RestoreAsVolumes: {
            /** @description Names of the backup's disks; empty for all. */
            disks?: string[];
            /** @description Make them ordinary volumes instead of read-only ones. Only then can the guest replay a file system's journal, without which its newest files may be missing. They stay read-only if the VM cannot take other volumes, as in a VM group: see Volume.read_only. */
            preferWritable?: boolean;
            /** @description Name or id of a VM in the backup's project. */
            vm?: string;
        };
        RestoreBackupRequest: {
            attach?: components["schemas"]["RestoreAsVolumes"];
            /** @description The backup's id, or at least its last 8 characters; or the name of a VM, for its newest complete backup. */
            backup?: string;
            /** @description Overwrite the disks of the VM that was backed up. A running guest is powered off and started again. A snapshot keeps the present disks. */
            inPlace?: boolean;
            mutation?: components["schemas"]["Mutation"];
            /** @description Exactly one of new_vm, in_place and attach is needed. */
            newVm?: components["schemas"]["RestoreToNewVm"];
            project?: string;
            /** @description The store to read; empty for any that has the backup intact. */
            store?: string;
        };
        /** @description Creates a VM with new volumes from a backup. */
        RestoreToNewVm: {
            /** @description The new VM's name; empty for that of the original. */
            name?: string;
            /** @description Give it the NICs of the original. If it replaces the original in its project, it also gets its addresses and published ports. Without this it has no network, and so cannot disturb the original. Ignored with `spec`. */
            network?: boolean;
            /** @description Connect the original's NICs to this network of the new VM's project, such as a private one. They get the original's IPv4 addresses if these are free there. It excludes `network` and `spec`. */
            onNetwork?: string;
            /** @description Its project; empty for the backup's. Another one needs a role in the cluster. */
            project?: string;
            /** @description Its configuration. If absent, it gets the backup's, without host, end and deletion protection. The image is always the backup's. */
            spec?: components["schemas"]["VmSpec"];
            /** @description Do not start it. */
            stopped?: boolean;
        };
        ResumeOperationRequest: {
            mutation?: components["schemas"]["Mutation"];
            operation?: string;
        };
        ResumeVmGroupRequest: {
            mutation?: components["schemas"]["Mutation"];
            project?: string;
            /** @description Name or id. */
            vmGroup?: string;
        };
        /** @description The backups to keep, as restic counts them: the newest of each of the last hours, days and so on that have one. */
        Retention: {
            /** Format: uint32 */
            days?: number;
            /** Format: uint32 */
            hours?: number;
            /**
             * Format: uint32
             * @description The newest backups, whatever their age.
             */
            last?: number;
            /** Format: uint32 */
            months?: number;
            /** Format: uint32 */
            weeks?: number;
            /** Format: uint32 */
            years?: number;
        };
        RetryOperationRequest: {
            mutation?: components["schemas"]["Mutation"];
            operation?: string;
        };
        ReturnHostRequest: {
            /** @description Delete the machine at once, with its orphaned disks, replicas and the disks of deleted VMs. It must have no VMs and no volumes. */
            discardDisks?: boolean;
            /** @description Name or id. */
            host?: string;
            mutation?: components["schemas"]["Mutation"];
        };
        RevokeCredentialRequest: {
            /** @description Name or id. */
            credential?: string;
            mutation?: components["schemas"]["Mutation"];
            /** @description The project that the name is looked up in; empty for the scope of the caller's own credential. */
            project?: string;
        };
        RotateAuthorityRequest: {
            /**
             * Format: uint32
             * @description The time that clients have to get the new CA. Absent: until the operation is resumed.
             */
            afterSeconds?: number;
            /** @description A node's disk was stolen. Revokes the credential of `novacron init`, which must not be the caller's, emergency access and join tokens. Drops the old CA after one admin's ConfirmAuthority, and then waits for a new data key. It takes over a rotation in progress. */
            compromised?: boolean;
            mutation?: components["schemas"]["Mutation"];
            /** @description With `compromised`: the caller's credential was just created with `replaces_initial`, and stays valid. */
            replacesInitial?: boolean;
        };
        /** @description The round trip between a location and an own host or a provider's region. */
        RoundTrip: {
            /** @description The host's name, or `PROVIDER/REGION`. */
            from: string;
            /** Format: uint32 */
            ms?: number;
            /**
             * @description measured, estimated or set. set: an admin has entered it.
             * @enum {string}
             */
            source: "measured" | "estimated" | "set";
        };
        RunGuestCommandRequest: {
            /** @description The program and its arguments, which no shell interprets; at most 16 KiB in all. */
            command?: string[];
            /** @description Empty for `default` or, with the credential of a project, for that one. */
            project?: string;
            /**
             * Format: byte
             * @description Its standard input, at most 96 KiB.
             */
            stdin?: string;
            /**
             * Format: uint32
             * @description The command is killed after this time, at most a day. 0 means 300.
             */
            timeoutSeconds?: number;
            /** @description Name or id. */
            vm?: string;
        };
        /** @description The result of a command that has ended. */
        RunGuestCommandResponse: {
            /**
             * Format: uint32
             * @description 0 to 255. After a signal, 128 plus its number.
             */
            exitCode?: number;
            /**
             * Format: byte
             * @description The first 1 MiB of its standard error.
             */
            stderr?: string;
            /**
             * Format: byte
             * @description The first 1 MiB of its standard output.
             */
            stdout?: string;
            /** @description Whether the timeout expired before it ended. */
            timedOut?: boolean;
            /** @description Whether it wrote more than that. */
            truncated?: boolean;
        };
        RunStoreJobRequest: {
            /**
             * @description scan, check, prune, cluster_backup or renew.
             * @enum {string}
             */
            job?: "scan" | "check" | "prune" | "cluster_backup" | "renew";
            mutation?: components["schemas"]["Mutation"];
            /**
             * Format: uint32
             * @description For a check: the percentage of the data to read back, 0 to 100.
             */
            readPercent?: number;
            /** @description The store's name. */
            store?: string;
        };
        /** @description Usage at a moment, or the average over a period. */
        Sample: {
            /**
             * Format: uint64
             * @description When it was measured, or when the period began, Unix seconds.
             */
            at?: string;
            /**
             * Format: float
             * @description For a host: how much of the time some task waited for a CPU, percent. Linux calls it pressure (PSI).
             */
            cpuPressurePercent?: number;
            /**
             * Format: float
             * @description CPUs in use; 1.5 is one and a half.
             */
            cpus?: number;
            /** Format: float */
            diskReadBytesPerSecond?: number;
            /** Format: float */
            diskWrittenBytesPerSecond?: number;
            /**
             * Format: float
             * @description For a host: how much of the time some task waited for a disk, percent.
             */
            ioPressurePercent?: number;
            /**
             * Format: float
             * @description Memory, bytes.
             */
            memoryBytes?: number;
            /**
             * Format: float
             * @description For a host: how much of the time some task waited for memory, percent.
             */
            memoryPressurePercent?: number;
            /** Format: float */
            receivedBytesPerSecond?: number;
            /** Format: float */
            sentBytesPerSecond?: number;
            /**
             * Format: float
             * @description vCPUs that were ready to run, but waited for a CPU of the host. For a host, those of all its guests.
             */
            waitingCpus?: number;
        };
        /** @description The money that advice has saved on one VM or host. Later advice about the same VM continues the row. Amounts are millionths of the cluster's currency. */
        Saving: {
            /**
             * Format: uint64
             * @description The id of the advice that began it.
             */
            advice: string;
            /**
             * Format: uint64
             * @description The current price with the change.
             */
            afterMicrosPerHour?: string;
            /**
             * Format: uint64
             * @description The current price without the change. Both prices are 0 once the saving has ended.
             */
            beforeMicrosPerHour?: string;
            /** @description The change in a few words. */
            change?: string;
            /** @description Why it ended: undone, changed, deleted, woken or expired. */
            endReason?: string;
            /**
             * Format: date-time
             * @description RFC 3339; empty while the saving grows.
             */
            endedAt?: string;
            /** @description The host's name; empty for a VM. */
            host?: string;
            /** @description The VM's project; empty for a host, and once the project is deleted. */
            project?: string;
            /** @description The provider before the change; empty for own hosts. */
            provider?: string;
            /** @description The provider's region, or the label `region` of an own host. */
            region?: string;
            /**
             * Format: int64
             * @description The difference for the time since, less the cost of the change. It can be negative.
             */
            savedMicros?: string;
            /**
             * Format: date-time
             * @description RFC 3339.
             */
            startedAt: string;
            /** @description The VM's name; empty for a host. */
            vm?: string;
        };
        /** @description Savings and costs of a calendar month in UTC. Amounts are millionths of the cluster's currency. */
        SavingsMonth: {
            /**
             * Format: uint64
             * @description The total of ListCosts.
             */
            costMicros?: string;
            /**
             * Format: uint64
             * @description The cost until yesterday, divided by these hours; absent without measurements or prices.
             */
            microsPerUsedCpuHour?: string;
            /** @description `2026-12`. */
            month: string;
            /** Format: int64 */
            savedMicros?: string;
            /**
             * Format: uint64
             * @description The CPU time that guests used until yesterday, as far as it was measured.
             */
            usedCpuHours?: string;
        };
        ScaleVmGroupRequest: {
            /**
             * Format: uint32
             * @description The number of VMs, from `min` to `max`; absent to follow the load and the schedule again.
             */
            count?: number;
            mutation?: components["schemas"]["Mutation"];
            project?: string;
            /**
             * Format: date-time
             * @description When the count ends, RFC 3339; empty for an hour from now.
             */
            until?: string;
            /** @description Name or id. */
            vmGroup?: string;
        };
        /** @description Cordons, drains, uncordons or restores a host. */
        ScheduleHostRequest: {
            /** @description Name or id. */
            host?: string;
            mutation?: components["schemas"]["Mutation"];
        };
        ScheduleVmRequest: {
            mutation?: components["schemas"]["Mutation"];
            project?: string;
            /** @description Absent to remove the VM's schedule. */
            schedule?: components["schemas"]["VmSchedule"];
            /** @description Name or id. */
            vm?: string;
        };
        /** @description An object that was found. */
        SearchHit: {
            /**
             * @description address, mac, label or description: the field that has the text; empty if the name or id has it.
             * @enum {string}
             */
            field?: "address" | "mac" | "label" | "description";
            /** @description As in Change. */
            kind: string;
            /** @description Empty if it has none. */
            name?: string;
            /** @description Its id or, where the name is the identity, its name. */
            object: string;
            /** @description Empty if it belongs to no project. */
            project?: string;
            /** @description The phase of a VM, the status of a host or an operation; empty for others. */
            state?: string;
            /** @description That field's value; of a description, the line that has the text, shortened. */
            value?: string;
            /** @description The name of a snapshot's VM. */
            vm?: string;
        };
        SearchResponse: {
            hits?: components["schemas"]["SearchHit"][];
        };
        SendOrderRequest: {
            mutation?: components["schemas"]["Mutation"];
            /** @description JSON, so that a field from a later release is refused by its name. */
            order?: string;
            project?: string;
            /** @description Only for an offer: this cluster's name for the image of the VM's last rebuild. */
            rebuiltFrom?: string;
            /**
             * Format: uint64
             * @description The number of the transfer between clusters. An order with a lower one than the last is refused.
             */
            term?: string;
            /** @description The VM's id, which is the same in all clusters. */
            vm?: string;
        };
        SendPlanRequest: {
            mutation?: components["schemas"]["Mutation"];
            /** @description JSON, so that a field from a later release is refused by its name. */
            plan?: string;
            project?: string;
        };
        /** @description Usage over time. */
        Series: {
            /** @description Oldest first. Periods without measurements are omitted. */
            samples?: components["schemas"]["Sample"][];
            /** @description Nodes that did not respond; their samples are missing. */
            silent?: string[];
            /**
             * Format: uint32
             * @description Time between two samples.
             */
            stepSeconds?: number;
            /**
             * Format: uint64
             * @description The end of the period, Unix seconds.
             */
            until?: string;
        };
        /** @description The caller's identity and rights. */
        Session: {
            /** @description The name of the credential. */
            credential: string;
            credentialId: string;
            /**
             * Format: date-time
             * @description When it ends, RFC 3339; empty for never. Each request extends a browser's session, up to the end of its credential.
             */
            expiresAt?: string;
            /** @description For a user who has signed in: the issuer. */
            issuer?: string;
            /** @description With `only`: the labels of the VMs that the caller sees. */
            labels?: {
                [key: string]: string;
            };
            /** @description The actions to which the role is limited, such as `power,console`; empty for no limit. */
            only?: string;
            /** @description The only project in which it holds the role; empty for the whole cluster. */
            project?: string;
            /**
             * @description viewer, operator or admin.
             * @enum {string}
             */
            role: "viewer" | "operator" | "admin";
        };
        SessionCode: {
            /** @description For CreateSession. It works once. */
            code?: string;
            /**
             * Format: date-time
             * @description RFC 3339.
             */
            expiresAt?: string;
        };
        SetAddressPoolRequest: {
            /** @description The lowest IPv4 address. Nothing else in the existing network may use the range. */
            first?: string;
            /** @description The highest one. A pool has at most 65,536 addresses. */
            last?: string;
            mutation?: components["schemas"]["Mutation"];
            name?: string;
            /** @description All projects that it is offered to, as in AddressPool. A lower quota takes no address away. */
            quotas?: {
                [key: string]: number;
            };
        };
        SetAlertRuleRequest: {
            /** @description The rule's name. */
            alertRule?: string;
            /** @description Refuse with NAME_TAKEN if it exists. */
            createOnly?: boolean;
            /**
             * Format: uint64
             * @description The request is refused unless the rule exists and has this etag; 0 to skip the check.
             */
            etag?: string;
            mutation?: components["schemas"]["Mutation"];
            /** @description The complete rule. Its name and etag are ignored. */
            rule?: components["schemas"]["AlertRule"];
        };
        SetBackupPolicyRequest: {
            /** @description The policy's name. */
            backupPolicy?: string;
            /** @description Refuse with NAME_TAKEN if it exists. */
            createOnly?: boolean;
            /**
             * Format: uint64
             * @description The request is refused unless the policy exists and has this etag; 0 to skip the check.
             */
            etag?: string;
            mutation?: components["schemas"]["Mutation"];
            /** @description The complete policy. Its name and etag are ignored. */
            policy?: components["schemas"]["BackupPolicy"];
        };
        /** @description See Commitment for the fields. */
        SetCommitmentRequest: {
            family?: string;
            mutation?: components["schemas"]["Mutation"];
            provider?: string;
            region?: string;
            /**
             * Format: date-time
             * @description RFC 3339, in the future.
             */
            until?: string;
            /** Format: uint32 */
            vcpus?: number;
        };
        SetCurrencyRequest: {
            /** @description Its code by ISO 4217, such as EUR. */
            code?: string;
            /**
             * Format: uint64
             * @description The price of one US dollar, millionths of the currency.
             */
            dollarMicros?: string;
            mutation?: components["schemas"]["Mutation"];
        };
        SetExtraPriceRequest: {
            /**
             * @description disk, address or egress.
             * @enum {string}
             */
            extra?: "disk" | "address" | "egress";
            /**
             * Format: uint64
             * @description Millionths of the cluster's currency, for a GiB of disk a month, an address an hour, or a GiB of egress. 0 makes it free; absent restores the list prices.
             */
            micros?: string;
            mutation?: components["schemas"]["Mutation"];
            /** @description Name or id. */
            provider?: string;
        };
        /** @description Absent fields stay as they are. See HostPrice for their meaning. */
        SetHostPricesRequest: {
            /**
             * Format: date-time
             * @description RFC 3339. For a host without a price, the default is the time of the call.
             */
            boughtAt?: string;
            /** @description Names or ids of own hosts, at most 1,024. */
            hosts?: string[];
            /** Format: uint64 */
            monthlyMicros?: string;
            mutation?: components["schemas"]["Mutation"];
            /** Format: uint64 */
            purchaseMicros?: string;
            /** @description Remove the hosts' prices. The other fields must then be absent. */
            remove?: boolean;
            /** Format: uint32 */
            watts?: number;
            /**
             * Format: uint32
             * @description 5 for a host that has no price yet.
             */
            years?: number;
        };
        SetLocationRequest: {
            /** @description As in Location; empty to remove it, absent to keep it. */
            address?: string;
            /** @description As in Location; empty to remove it, absent to keep it. */
            at?: string;
            /** @description The location's name. A missing location is created. */
            location?: string;
            /** @description Round trips that override measurements and estimates, milliseconds, by a host's name or `PROVIDER/REGION`. */
            ms?: {
                [key: string]: number;
            };
            mutation?: components["schemas"]["Mutation"];
            /** @description Overrides to remove. */
            unset?: string[];
        };
        SetMigrationPolicyRequest: {
            /** @description Refuse with NAME_TAKEN if it exists. */
            createOnly?: boolean;
            /**
             * Format: uint64
             * @description The request is refused unless the policy exists and has this etag; 0 to skip the check.
             */
            etag?: string;
            /** @description The policy's name. */
            migrationPolicy?: string;
            mutation?: components["schemas"]["Mutation"];
            /** @description The complete policy. Its name and etag are ignored. */
            policy?: components["schemas"]["MigrationPolicy"];
        };
        SetPowerPriceRequest: {
            /**
             * Format: uint64
             * @description One kWh with its cooling, millionths of the cluster's currency; 0 removes the price.
             */
            microsPerKwh?: string;
            mutation?: components["schemas"]["Mutation"];
        };
        SetPriceRequest: {
            /** @description The provider's name for the machine type: `m7i.large`. */
            machine?: string;
            mutation?: components["schemas"]["Mutation"];
            /**
             * Format: uint64
             * @description Millionths of the cluster's currency per hour; 0 restores the list price.
             */
            priceMicrosPerHour?: string;
            /** @description Name or id. */
            provider?: string;
            region?: string;
        };
        SetSettingRequest: {
            mutation?: components["schemas"]["Mutation"];
            setting?: string;
            /**
             * Format: uint64
             * @description Absent to restore the default.
             */
            value?: string;
        };
        SetSilenceRequest: {
            /** @description Refuse with NAME_TAKEN if it exists. */
            createOnly?: boolean;
            /**
             * Format: uint64
             * @description The request is refused unless the silence exists and has this etag; 0 to skip the check.
             */
            etag?: string;
            mutation?: components["schemas"]["Mutation"];
            /** @description The silence's name. */
            silence?: string;
            /** @description The complete silence. Its name, author and etag are ignored. */
            what?: components["schemas"]["Silence"];
        };
        SetStandbyRequest: {
            mutation?: components["schemas"]["Mutation"];
            project?: string;
            /** @description The complete spec. */
            spec?: components["schemas"]["StandbySpec"];
        };
        SetTerritoryRequest: {
            /** @description Countries to add. */
            add?: string[];
            mutation?: components["schemas"]["Mutation"];
            /** @description Countries to remove. VMs that are there stay, and raise an alert. */
            remove?: string[];
            /** @description The territory's name. A missing territory is created. */
            territory?: string;
        };
        /** @description A setting that can change while the cluster runs. */
        Setting: {
            /** Format: uint64 */
            readonly defaultValue?: string;
            /** Format: uint64 */
            readonly max?: string;
            /** @description A description of the setting. */
            readonly meaning: string;
            /** Format: uint64 */
            readonly min?: string;
            name: string;
            /** Format: uint64 */
            value?: string;
        };
        ShutDownClusterRequest: {
            mutation?: components["schemas"]["Mutation"];
            /**
             * Format: uint32
             * @description The time after which the power of the remaining guests is cut; 0 for 300.
             */
            withinSeconds?: number;
        };
        /** @description Suppresses the notifications of certain alerts for a while. */
        Silence: {
            /** @description The name of the credential that created it. */
            readonly author?: string;
            /** Format: uint64 */
            readonly etag?: string;
            name?: string;
            /** @description Only alerts about the object of this name; empty for all. */
            of?: string;
            /** @description Only alerts about VMs of this project; empty for all alerts. A new silence without any filter needs `-` here. */
            project?: string;
            /** @description Why it was created. */
            reason?: string;
            /** @description Only alerts of this rule; empty for all. */
            rule?: string;
            /**
             * Format: date-time
             * @description RFC 3339: when it ends.
             */
            until?: string;
        };
        /** @description A volume that a rollback does not restore. */
        SkippedVolume: {
            /** @description The reason for users, with the remedy if there is one. */
            message?: string;
            name?: string;
            /** @description attached_later, detached or deleted. */
            reason?: string;
        };
        SleepHostRequest: {
            /** @description Name or id. */
            host?: string;
            mutation?: components["schemas"]["Mutation"];
        };
        /** @description All disks of a VM, its volumes too, as they were at one moment. */
        Snapshot: {
            /**
             * Format: date-time
             * @description RFC 3339.
             */
            readonly createdAt?: string;
            /** Format: uint64 */
            readonly etag?: string;
            /**
             * Format: uint64
             * @description How long it is kept, seconds; 0 until it is deleted. A rollback keeps what it replaces for a day.
             */
            readonly expiresInSeconds?: string;
            /** @description Whether the file systems were frozen by the guest's agent at that moment. If not, the snapshot is as after a power failure. */
            readonly frozen?: boolean;
            /** @description Whether it has the guest's memory, from which a rollback continues the guest. */
            readonly hasMemory?: boolean;
            /** @description The fields with secrets that have a value and were left out, such as `spec.user_data`. */
            readonly hidden?: string[];
            /** @description Why a rollback cannot use that memory now, with the remedy; empty if it can. */
            readonly memoryProblem?: string;
            /** @description Unique among the snapshots of the VM. */
            name?: string;
            project?: string;
            /** @description The volumes that a rollback leaves as they are: those that the VM had at that moment, or has now. */
            readonly skippedVolumes?: components["schemas"]["SkippedVolume"][];
            /** @description The VM's configuration at that moment. */
            spec?: components["schemas"]["VmSpec"];
            /**
             * @description taking, ready or lost. A snapshot is lost if it was deleted after the backup from which the cluster was restored.
             * @enum {string}
             */
            readonly state?: "taking" | "ready" | "lost";
            /** @description The id of the backup for which the cluster took it. The next backup reads only what has changed since. */
            readonly takenForBackup?: string;
            /** @description The backup policy that took it, and deletes it in time. */
            readonly takenForPolicy?: string;
            /** @description Whether it holds a suspended guest. It is deleted when that guest runs again. */
            readonly takenForSuspend?: boolean;
            /** @description The name of its VM. */
            vm?: string;
            /** @description The names of the volumes that a rollback restores. */
            readonly volumes?: string[];
        };
        /** @description Names a snapshot in the project. */
        SnapshotOfVm: {
            /** @description The snapshot's name. */
            snapshot?: string;
            /** @description Name or id of its VM. */
            vm?: string;
        };
        SnapshotRequest: {
            /** @description Only for a rollback: boot the guest, even if the snapshot has memory. */
            discardMemory?: boolean;
            mutation?: components["schemas"]["Mutation"];
            project?: string;
            /** @description The snapshot's name. */
            snapshot?: string;
            /** @description Name or id of the VM. */
            vm?: string;
        };
        /** @description A project's part in a standby: another cluster keeps passive copies of its VMs, and can start them. */
        Standby: {
            /** @description Absent unless another cluster sends copies here. */
            readonly inbound?: components["schemas"]["StandbySide"];
            /** @description The reason for the state. */
            readonly message?: string;
            /** @description Absent unless this cluster sends copies. */
            readonly outbound?: components["schemas"]["StandbySide"];
            project?: string;
            /** @description The latest rehearsals and failovers in this cluster, newest first. */
            readonly runs?: components["schemas"]["StandbyRun"][];
            /**
             * @description ok, overdue, degraded, failing, rehearsal, failover or switchover. overdue: a copy is missing or older than the RPO. degraded: it has a witness, but would not fail over by itself. failing: the last rehearsal had findings. The last three are under way.
             * @enum {string}
             */
            readonly state: "ok" | "overdue" | "degraded" | "failing" | "rehearsal" | "failover" | "switchover";
            /** @description Something that it uses, although it is not offered to the project, such as `muc/blue` or `bridge br0`; can be empty. */
            readonly unoffered?: string;
        };
        /** @description The copy of a VM at the standby site. */
        StandbyCopy: {
            /** @description The VMs that must be up before it starts. */
            after?: string[];
            /**
             * Format: uint64
             * @description The age of its data. Absent if there is no copy.
             */
            ageSeconds?: string;
            /** @description Its check; empty if it has none. */
            check?: string;
            /** @description Why it is not updated. */
            message?: string;
            /** @description Whether it is missing or older than the RPO. */
            overdue?: boolean;
            /** @description The VM's name. */
            vm?: string;
        };
        /** @description A start of all VMs at the standby site, and its report. */
        StandbyRun: {
            /**
             * Format: date-time
             * @description RFC 3339.
             */
            begunAt?: string;
            /** @description All that has failed or missed an objective. */
            findings?: string[];
            /**
             * @description rehearsal, failover or switchover.
             * @enum {string}
             */
            kind: "rehearsal" | "failover" | "switchover";
            /**
             * Format: uint32
             * @description It counts the standby's runs from 1.
             */
            number?: number;
            /**
             * @description The program of the section `[standby]`: none, pending, done or failed.
             * @enum {string}
             */
            program: "none" | "pending" | "done" | "failed";
            /**
             * Format: uint64
             * @description The time until the last VM was up. In a rehearsal or an automatic failover it includes `lease_seconds`.
             */
            recoveryMs?: string;
            /**
             * @description running, passed, failed or cancelled. It has failed if it has findings.
             * @enum {string}
             */
            result: "running" | "passed" | "failed" | "cancelled";
            /**
             * Format: uint32
             * @description The objectives at that time.
             */
            rpoSeconds?: number;
            /** Format: uint32 */
            rtoSeconds?: number;
            /** @description By name. */
            vms?: components["schemas"]["StandbyRunVm"][];
        };
        /** @description A VM in a rehearsal or failover. */
        StandbyRunVm: {
            /**
             * Format: uint64
             * @description The age of its data when the run began. Absent if it had no copy.
             */
            ageSeconds?: string;
            /** @description Its check; empty if it has none. */
            check?: string;
            /** @description Why it has failed, or is not up yet. */
            message?: string;
            /**
             * Format: uint64
             * @description The time from the run's beginning until its turn came.
             */
            startedMs?: string;
            /**
             * @description waiting, starting, up, failed or stopped. stopped: it was stopped at the source too.
             * @enum {string}
             */
            state: "waiting" | "starting" | "up" | "failed" | "stopped";
            /**
             * Format: uint64
             * @description The time from the run's beginning until it was up.
             */
            upMs?: string;
            /** @description The VM's name. */
            vm?: string;
        };
        /** @description One direction of a standby. */
        StandbySide: {
            /** @description The other cluster. */
            cluster?: string;
            /** @description By the VM's name. */
            copies?: components["schemas"]["StandbyCopy"][];
            /**
             * Format: date-time
             * @description Only for `inbound`: when the other cluster last sent its plan, RFC 3339. It does so every 10 seconds.
             */
            heardAt?: string;
            /** @description Only for `outbound`: why the other cluster lacks the current plan. */
            problem?: string;
            /** @description Only for `outbound`: why the last switchover was rolled back. */
            rolledBack?: string;
            /** @description For `inbound` it has only the objectives, checks, rehearsals and witness. */
            spec: components["schemas"]["StandbySpec"];
        };
        /** @description The target, objectives and checks of a standby. */
        StandbySpec: {
            /**
             * Format: uint32
             * @description Maximum bandwidth for each VM, MiB/s; 0 for no limit.
             */
            bandwidthMibPerSecond?: number;
            /** @description The check that a VM must pass to be up: `tcp:PORT`, `http:PORT/PATH` or `agent`. Empty: its guest only has to run. */
            check?: string;
            /** @description Other checks for single VMs, by name. */
            checks?: {
                [key: string]: string;
            };
            /**
             * Format: uint32
             * @description Only with a witness: the time for which the source must be unreachable before a failover; 0 for 60.
             */
            leaseSeconds?: number;
            /** @description A rehearsal begins once in each of these windows, such as `sun 3-5`; empty for none. */
            rehearsals?: string;
            /** @description Networks and pools that have other names there, and how long the copy of a deleted VM is kept. */
            remote?: components["schemas"]["RemoteOptions"];
            /**
             * Format: uint32
             * @description The recovery point objective: the greatest age of a copy; 0 for 15 minutes. Copies are updated twice as often.
             */
            rpoSeconds?: number;
            /**
             * Format: uint32
             * @description The recovery time objective: the time until the last VM is up; 0 for 30 minutes.
             */
            rtoSeconds?: number;
            /** @description Their time zone, such as Europe/Berlin; empty for UTC. */
            timeZone?: string;
            /**
             * Format: uint32
             * @description The time in which each VM must be up; 0 for 5 minutes.
             */
            timeoutSeconds?: number;
            /** @description The standby site: `PROVIDER[/PROJECT]`, for a provider of the kind `novacron`. */
            to?: string;
            /** @description A third cluster, as `PROVIDER[/PROJECT]`. With it the standby site fails over by itself, and the source ends its guests if it reaches neither of the two. */
            witness?: string;
        };
        StartClusterRequest: {
            mutation?: components["schemas"]["Mutation"];
        };
        StartMaintenanceRequest: {
            mutation?: components["schemas"]["Mutation"];
            options?: components["schemas"]["MaintenanceOptions"];
        };
        StartRecoveryRequest: {
            mutation?: components["schemas"]["Mutation"];
            options?: components["schemas"]["RecoveryOptions"];
            /**
             * Format: uint64
             * @description Refuse if the machines cost more than this, as `price_micros_per_hour` of the plan; absent for any price.
             */
            priceMaxMicrosPerHour?: string;
            /** @description Required if the plan has `lost_hosts`: the caller has checked that these are off. Otherwise their VMs run twice. */
            siteIsOff?: boolean;
        };
        StopVmRequest: {
            /** @description Power the guest off at once, without a shutdown. Data that it has not written to disk is lost. */
            force?: boolean;
            mutation?: components["schemas"]["Mutation"];
            project?: string;
            /** @description Name or id. */
            vm?: string;
        };
        /** @description A place for backups: a restic repository. */
        Store: {
            /** @description Whether the cluster only adds to it, and never deletes. */
            appendOnly?: boolean;
            /**
             * Format: date-time
             * @description Makes it read-only, with the files that its S3 bucket had at this time, RFC 3339. Empty for the present.
             */
            asOf?: string;
            /**
             * Format: uint64
             * @description Its complete backups of VMs.
             */
            readonly backups?: string;
            /** @description Its newest backups of clusters, oldest first. */
            readonly backupsOfClusters?: components["schemas"]["ClusterBackup"][];
            /** @description Whether it gets a backup of the cluster every day, and after backups of VMs. */
            clusterBackups?: boolean;
            /**
             * Format: date-time
             * @description RFC 3339.
             */
            readonly createdAt?: string;
            /**
             * Format: uint64
             * @description Those that a check has found damaged.
             */
            readonly damagedBackups?: string;
            /** Format: uint64 */
            readonly etag?: string;
            /** @description Its backups of VMs that another cluster or an earlier project has made, by the name of their project. */
            readonly foreignBackups?: {
                [key: string]: string;
            };
            /**
             * Format: uint64
             * @description The free space of its file system then; absent if unknown.
             */
            readonly freeBytes?: string;
            /** @description The job that is running, or empty. */
            readonly job?: string;
            /** @description Its country and agreements, as on hosts. A VM's backups go only to stores that meet its rules. */
            labels?: {
                [key: string]: string;
            };
            /**
             * Format: uint32
             * @description With `object_lock`: the bucket's default retention.
             */
            readonly lockDays?: number;
            /** @description With `object_lock`: whether the bucket is in governance mode, in which privileged keys can remove locks. */
            readonly lockGovernance?: boolean;
            /**
             * Format: date-time
             * @description All its files are locked until this time or later, RFC 3339. Empty before the first renewal.
             */
            readonly lockedUntil?: string;
            /**
             * Format: uint32
             * @description The most uploads that run at once; 0 for no limit.
             */
            maxUploads?: number;
            /**
             * Format: date-time
             * @description When its size was measured, RFC 3339. Every upload, copy and job measures it.
             */
            readonly measuredAt?: string;
            /**
             * Format: uint64
             * @description The backups of VMs and of the cluster that it has lost. It is not pruned while there are any.
             */
            readonly missingBackups?: string;
            name?: string;
            /** @description Whether the cluster renews the S3 Object Lock of its files every week. The bucket needs a default retention of at least 14 days. */
            objectLock?: boolean;
            /** @description Whether nothing is deleted in it until an admin confirms that no other cluster uses it. */
            readonly onHold?: boolean;
            /** @description The operation of that job. */
            readonly operation?: string;
            /** @description What is wrong with it; empty if nothing is. */
            readonly problem?: string;
            /** @description The repository's id, as `restic cat config` shows it. */
            readonly repository?: string;
            /** @description The last result of each job. */
            readonly results?: components["schemas"]["StoreJobResult"][];
            /** @description As for restic: `/mnt/backups`, `s3:https://host/bucket/prefix` or `sftp:user@host:/path`. A directory must be mounted on every node. */
            url?: string;
            /**
             * Format: uint64
             * @description Its size when it was last measured.
             */
            readonly usedBytes?: string;
        };
        /** @description The end of a job in a store. */
        StoreJobResult: {
            /**
             * Format: date-time
             * @description RFC 3339.
             */
            endedAt?: string;
            /** @description Empty if it succeeded. */
            failure?: string;
            /**
             * @description scan, check, prune, cluster_backup or renew.
             * @enum {string}
             */
            job?: "scan" | "check" | "prune" | "cluster_backup" | "renew";
        };
        /** @description The password of a repository, and the credentials for its server. They are stored encrypted and never returned. */
        StoreSecret: {
            /** @description For S3. */
            accessKeyId?: string;
            /** @description For S3: certificates to trust besides those of the machine, PEM. */
            caPem?: string;
            /** @description Keep a copy outside the cluster: without it no backup can be read. */
            password?: string;
            /** @description For S3; empty for us-east-1. */
            region?: string;
            /** @description For S3. */
            secretAccessKey?: string;
            /** @description For SFTP: the server's public keys, as `ssh-keyscan` prints them. */
            sshHostKeys?: string;
            /** @description For SFTP: a private key in OpenSSH's format, without a passphrase. */
            sshKey?: string;
        };
        SwitchOverStandbyRequest: {
            mutation?: components["schemas"]["Mutation"];
            project?: string;
        };
        /** @description A region's prices besides those of its machine types, as corrected by AdjustPrices and SetExtraPrice. They are millionths of the cluster's currency; 0 means free, or included in the machine's price. */
        Tariff: {
            /**
             * Format: uint64
             * @description The public address of a machine.
             */
            addressMicrosPerHour?: string;
            /** @description Those of disk, address and egress whose price an admin has set. */
            corrected?: string[];
            /**
             * Format: uint64
             * @description One GiB of disk for a month of 730 hours.
             */
            diskMicrosPerGibMonth?: string;
            /** @description Why the last reading of the region's prices was held back; empty if it was not. An UpdateProvider without changes accepts it. */
            doubt?: string;
            /**
             * Format: uint64
             * @description One GiB sent to the internet. Bills and budgets leave it out: the cluster does not meter traffic.
             */
            egressMicrosPerGib?: string;
            /** @description Whether a machine keeps the price at which it was rented, until it is resized. */
            keepsPrice?: boolean;
            region?: string;
            /**
             * @description billed, free or free_after_stop: whether a stopped machine is billed. free_after_stop: not after StopVm, but after its guest's own shutdown.
             * @enum {string}
             */
            stopped?: "billed" | "free" | "free_after_stop";
        };
        /** @description A named set of countries, such as eu, for the placement rules of VMs. */
        Territory: {
            /** @description Codes by ISO 3166-1, such as DE. */
            countries?: string[];
            /** Format: uint64 */
            readonly etag: string;
            name: string;
        };
        TestBackupRequest: {
            /** @description The backup's id, or at least its last 8 characters; or the name of a VM, for its newest complete backup. */
            backup?: string;
            /** @description The test passes if the guest's agent responds, or its serial console shows this text; empty for the text of the VM's policy, or `login:`. */
            consoleText?: string;
            mutation?: components["schemas"]["Mutation"];
            project?: string;
            /** @description The store to read; empty for any that has the backup intact. */
            store?: string;
            /**
             * Format: uint32
             * @description The time that the guest has for that; 0 for that of the VM's policy, or 600.
             */
            timeoutSeconds?: number;
        };
        TestReceiversRequest: {
            /** @description The name of a receiver of the cluster, or of one in the leader's `cluster.toml`; empty for all. */
            receiver?: string;
        };
        TestReceiversResponse: {
            /** @description The receivers that accepted it. */
            accepted?: string[];
            /** @description The receivers that did not, each with the reason. */
            failures?: {
                [key: string]: string;
            };
            /** @description The node that sent the alert: the leader. */
            node: string;
        };
        /** @description Opens one websocket to a guest's serial console or screen: `wss://ADDRESS/v1/relay?ticket=TICKET`. */
        Ticket: {
            /** @description The API address of the node that accepts it, `host:port`. */
            address?: string;
            /** @description For one use within 30 seconds. */
            ticket?: string;
        };
        /** @description A join token: it lets one node join the cluster. */
        Token: {
            /**
             * Format: date-time
             * @description RFC 3339.
             */
            expiresAt: string;
            id: string;
            /** @description The name that the joining node must have; empty for any. */
            node?: string;
            /**
             * @description open, used or expired.
             * @enum {string}
             */
            status: "open" | "used" | "expired";
        };
        TransferLeaderRequest: {
            /** @description Name or id of the voter that should lead; empty for any. */
            node?: string;
        };
        TransferLeaderResponse: {
            /** @description The new leader's name. */
            leader?: string;
        };
        TrustProviderRequest: {
            /** @description Whether hosts may be rented there. Those that are rented stay. */
            hosts?: boolean;
            mutation?: components["schemas"]["Mutation"];
            /** @description Name or id. */
            provider?: string;
        };
        /** @description The NIC of a rented machine: a WireGuard tunnel to an own host, which is its gate. */
        Tunnel: {
            /**
             * Format: uint32
             * @description The average traffic that leaves the cloud through it. 0 in its first ten minutes.
             */
            egressBytesPerSecond?: number;
            /**
             * Format: uint64
             * @description The price of that traffic, millionths of the cluster's currency per hour. It is part of Vm.cost_micros_per_hour, but not of bills and budgets.
             */
            egressMicrosPerHour?: string;
            /** @description The name of that host; empty if no host can be a gate. */
            gate?: string;
            /**
             * @description up, no_agent or down. no_agent: packets pass, but the guest's agent does not respond. Vm.message has the remedy.
             * @enum {string}
             */
            status: "up" | "no_agent" | "down";
        };
        UndeleteVmRequest: {
            /** @description Name or id. A name means the VM that was deleted last. */
            deletedVm?: string;
            mutation?: components["schemas"]["Mutation"];
            /** @description A new name, if another VM has taken the old one. */
            name?: string;
            project?: string;
            /** @description Do not start it, even if it was running. */
            stopped?: boolean;
        };
        UndeleteVolumeRequest: {
            mutation?: components["schemas"]["Mutation"];
            /** @description A new name, if another volume has taken the old one. */
            name?: string;
            project?: string;
            /** @description Name or id. A name means the volume that was deleted last. */
            volume?: string;
        };
        UndoAdviceRequest: {
            /**
             * Format: uint64
             * @description The id of the advice.
             */
            advice?: string;
            /** @description Required if the disruption is new-disks: the VM starts from its image again. */
            loseDisks?: boolean;
            mutation?: components["schemas"]["Mutation"];
        };
        UnlockSecretsRequest: {
            mutation?: components["schemas"]["Mutation"];
            /** @description The recovery key of the data key that the cluster has. */
            recoveryKey?: string;
        };
        /** @description A host from which no heartbeat arrives through the tunnel. */
        UnreachablePeer: {
            /**
             * Format: date-time
             * @description When the last one arrived, RFC 3339; empty if none has.
             */
            heardAt?: string;
            /** @description That host's name. */
            host: string;
        };
        UpdateAddressRequest: {
            /** @description The address's name. */
            address?: string;
            /**
             * Format: uint64
             * @description The update is refused if the address has another etag; 0 to skip the check.
             */
            etag?: string;
            mutation?: components["schemas"]["Mutation"];
            project?: string;
            /** @description The only fields that change, such as `vm`. */
            updateMask?: string;
            /** @description Name or id of the VM that it leads to from now on; empty for none. */
            vm?: string;
        };
        UpdateFirewallRequest: {
            /**
             * Format: uint64
             * @description The update is refused if the firewall has another etag; 0 to skip the check.
             */
            etag?: string;
            /** @description The firewall's name. */
            firewall?: string;
            mutation?: components["schemas"]["Mutation"];
            project?: string;
            /** @description The complete new spec. */
            spec?: components["schemas"]["FirewallSpec"];
            /** @description The only fields that change, such as `spec.ports`. */
            updateMask?: string;
        };
        /** @description Absent fields keep their values. */
        UpdateHostRequest: {
            /** @description Notes for people, at most 4 KiB; empty for none. */
            description?: string;
            /** @description Name or id. */
            host?: string;
            mutation?: components["schemas"]["Mutation"];
            /** @description The only fields that change, such as `description`. */
            updateMask?: string;
        };
        /** @description Absent fields keep their values. */
        UpdateIssuerRequest: {
            clientId?: string;
            /** @description Empty to remove it. */
            clientSecret?: string;
            /**
             * Format: uint64
             * @description The update is refused if the issuer has another etag; 0 to skip the check.
             */
            etag?: string;
            groupsClaim?: string;
            issuer?: string;
            mutation?: components["schemas"]["Mutation"];
            scopes?: string;
            /** @description The only fields that change, such as `scopes`. */
            updateMask?: string;
        };
        UpdateNetworkRequest: {
            /**
             * Format: uint64
             * @description The update is refused if the network has another etag; 0 to skip the check.
             */
            etag?: string;
            mutation?: components["schemas"]["Mutation"];
            /** @description The network's name. */
            network?: string;
            project?: string;
            /** @description All its routed prefixes; empty for none. */
            routed?: string[];
            /** @description The only fields that change, such as `routed`. */
            updateMask?: string;
        };
        UpdatePoolRequest: {
            /**
             * Format: uint64
             * @description The update is refused if the pool has another etag; 0 to skip the check.
             */
            etag?: string;
            mutation?: components["schemas"]["Mutation"];
            /** @description The complete list. Empty for all hosts. */
            onlyHosts?: string[];
            /** @description Name or id. */
            pool?: string;
            /** @description The only fields that change. `only_hosts` is the only one that can. */
            updateMask?: string;
        };
        /** @description Absent fields keep their values. */
        UpdateProjectRequest: {
            /** @description The complete new policy for advice. */
            advice?: components["schemas"]["AdvicePolicy"];
            /** @description Absent to keep its budget. */
            budget?: components["schemas"]["BudgetChange"];
            /** @description The label of VMs by which its bills are split from now on; empty for none, absent to keep it. */
            costLabel?: string;
            /** @description Notes for people, at most 4 KiB; empty for none, absent to keep them. */
            description?: string;
            /** @description The complete new quota for devices; absent to keep it. */
            deviceQuota?: components["schemas"]["DeviceQuota"];
            /** @description The complete new maximum for the disks of each VM; absent to keep it. */
            diskLimits?: components["schemas"]["DiskLimits"];
            /**
             * Format: uint64
             * @description The update is refused if the project has another etag; 0 to skip the check.
             */
            etag?: string;
            isolated?: boolean;
            mutation?: components["schemas"]["Mutation"];
            /** @description The complete new offers. */
            offers?: components["schemas"]["Offers"];
            project?: string;
            /** @description The complete new quota. */
            quota?: components["schemas"]["Quota"];
            /** @description Whether its new VMs and volumes must be encrypted; absent to keep that. */
            requiresEncryption?: boolean;
            /** @description The only fields that change, such as `quota.vms,description`. */
            updateMask?: string;
        };
        UpdateProviderRequest: {
            /** @description Absent to keep its budget. */
            budget?: components["schemas"]["BudgetChange"];
            /**
             * Format: byte
             * @description New credentials for the same account; empty to keep the old ones.
             */
            credentials?: string;
            /**
             * Format: uint64
             * @description The update is refused if the provider has another etag; 0 to skip the check.
             */
            etag?: string;
            mutation?: components["schemas"]["Mutation"];
            /** @description Whether to replace the credentials with the role of the machine that each node runs on. */
            nodeRole?: boolean;
            /** @description The options to change; an empty value removes one. Machines that exist keep their network. A change of `metadata-address` or of an endpoint needs `credentials` or `node_role` too. */
            options?: {
                [key: string]: string;
            };
            /** Format: uint64 */
            priceMaxMicrosPerHour?: string;
            /** @description The profile or cloud to use, if the file has several. */
            profile?: string;
            /** @description Name or id. */
            provider?: string;
            /**
             * Format: byte
             * @description The password of the user in the option `proxy`. Empty keeps the old one, unless that option changes.
             */
            proxyPassword?: string;
            /** @description All regions that it is to use; empty to keep them. A removed region loses its mapped images and its prices. */
            regions?: string[];
            /** @description The only fields that change, such as `vcpus_max`. */
            updateMask?: string;
            /** Format: uint32 */
            vcpusMax?: number;
        };
        /** @description Absent fields keep their values. */
        UpdateReceiverRequest: {
            /** @description Empty to remove it. */
            bearerToken?: string;
            /** @description Empty to remove them. */
            caPem?: string;
            /**
             * Format: uint64
             * @description The update is refused if the receiver has another etag; 0 to skip the check.
             */
            etag?: string;
            from?: string;
            minSeverity?: string;
            mutation?: components["schemas"]["Mutation"];
            password?: string;
            receiver?: string;
            /** @description Empty to keep the recipients. */
            to?: string[];
            /** @description The only fields that change, such as `to`. */
            updateMask?: string;
            /** @description With another server, the password or token must be given again. */
            url?: string;
            /** @description Empty to remove it, with its password. */
            user?: string;
        };
        UpdateReplicaRequest: {
            mutation?: components["schemas"]["Mutation"];
            project?: string;
            /** @description Name or id. */
            vm?: string;
        };
        UpdateStoreRequest: {
            /** @description See Store.append_only. */
            appendOnly?: boolean;
            /** @description See Store.as_of. A change cancels the store's job, and its operation scans the store. */
            asOf?: string;
            /** @description See Store.cluster_backups. */
            clusterBackups?: boolean;
            /**
             * Format: uint64
             * @description The update is refused if the store has another etag; 0 to skip the check.
             */
            etag?: string;
            /**
             * Format: uint32
             * @description See Store.max_uploads.
             */
            maxUploads?: number;
            mutation?: components["schemas"]["Mutation"];
            /** @description See Store.object_lock. */
            objectLock?: boolean;
            /** @description Keys of labels to remove. */
            removeLabels?: string[];
            /** @description New credentials, or another password of the repository. Empty fields keep their values. */
            secret?: components["schemas"]["StoreSecret"];
            /** @description Labels to add or change. */
            setLabels?: {
                [key: string]: string;
            };
            /** @description The store's name. */
            store?: string;
            /** @description The only fields that change, such as `max_uploads`. */
            updateMask?: string;
            /** @description A new address of the same repository; empty to keep it. */
            url?: string;
        };
        UpdateVmGroupRequest: {
            /** @description Give up the template that was rolled back: its alert ends, and the kept VM is deleted. A new template does that too. */
            dismissRollback?: boolean;
            /**
             * Format: uint64
             * @description The update is refused if the group has another etag; 0 to skip the check.
             */
            etag?: string;
            mutation?: components["schemas"]["Mutation"];
            project?: string;
            /** @description If the template differs only in its labels, its description and its disk limits, change those in the VMs instead of replacing them. */
            relabel?: boolean;
            /** @description Replace all VMs, even if the template is unchanged. */
            replaceVms?: boolean;
            /** @description The complete new spec. */
            spec?: components["schemas"]["VmGroupSpec"];
            /** @description The only fields that change, such as `spec.max,spec.template.memory_mib`. */
            updateMask?: string;
            /** @description Name or id. */
            vmGroup?: string;
        };
        UpdateVmRequest: {
            /**
             * Format: uint64
             * @description The update is refused if the VM has another etag; 0 to skip the check.
             */
            etag?: string;
            /** @description Whether an empty `until`, `description`, `publish`, `placement.countries`, `placement.attested`, `placement.latency_ms` or `placement.prefer_apart_from`, or a NIC with only its network, removes the VM's values. Otherwise it keeps them. */
            exact?: boolean;
            mutation?: components["schemas"]["Mutation"];
            project?: string;
            /** @description The complete new spec. */
            spec?: components["schemas"]["VmSpec"];
            /**
             * Format: uint64
             * @description The update is refused if the VM has another `spec_etag`; 0 to skip the check. Unlike `etag`, it survives a migration.
             */
            specEtag?: string;
            /** @description The only fields that change, such as `spec.memory_mib,spec.labels.tier`. */
            updateMask?: string;
            /** @description Name or id. */
            vm?: string;
        };
        UpdateVolumeRequest: {
            /** @description Absent to keep it. */
            deleteWithVm?: boolean;
            /**
             * Format: uint64
             * @description The update is refused if the volume has another etag; 0 to skip the check.
             */
            etag?: string;
            mutation?: components["schemas"]["Mutation"];
            project?: string;
            /**
             * Format: uint32
             * @description The new size, MiB; absent to keep it. A running guest sees it at once.
             */
            sizeMib?: number;
            /** @description The only fields that change, such as `size_mib`. */
            updateMask?: string;
            /** @description Name or id. */
            volume?: string;
        };
        UploadImagePieceRequest: {
            /**
             * Format: byte
             * @description At most 700 KiB.
             */
            data?: string;
            /** @description The `holder` that the response to the first piece named, so that any node can be asked; empty with the first piece. */
            holder?: string;
            /**
             * Format: uint64
             * @description Where the piece begins in the file. A piece at 0 restarts the upload.
             */
            offset?: string;
            /**
             * Format: uint64
             * @description Size of the whole file; only with the first piece.
             */
            sizeBytes?: string;
            /** @description An id for this upload that the caller chooses, such as a new UUID; 1 to 64 bytes. */
            upload?: string;
        };
        UploadImagePieceResponse: {
            /** @description The node that has the file: the `holder` in CreateImage. */
            holder?: string;
            /** @description 64 hexadecimal digits; empty until the last piece has arrived. */
            sha256?: string;
        };
        UploadImageRequest: {
            /** @description Name or id. */
            image?: string;
            /** @description Name or id. */
            provider?: string;
            region?: string;
        };
        /** @description A project's resource usage. */
        Usage: {
            /**
             * Format: uint64
             * @description Disk space, MiB.
             */
            diskMib?: string;
            /**
             * Format: uint64
             * @description Memory, MiB.
             */
            memoryMib?: string;
            /**
             * Format: uint64
             * @description Operations that have not ended.
             */
            operations?: string;
            /**
             * Format: uint64
             * @description Snapshots that users have taken.
             */
            snapshots?: string;
            /** Format: uint64 */
            vcpus?: string;
            /** Format: uint64 */
            vms?: string;
        };
        /** @description The usage of many VMs over time. */
        UsageHistory: {
            /**
             * Format: uint32
             * @description How many VMs or projects have measurements in the period.
             */
            partCount?: number;
            /** @description The five parts with the highest mean of each resource: CPUs, memory, disk (read and written) and network (received and sent). Sorted by name. For a resource, the rest is the total less its five parts. */
            parts?: components["schemas"]["UsagePart"][];
            /** @description The sum over all VMs, in at most 361 samples. */
            total?: components["schemas"]["Series"];
        };
        /** @description The usage of one VM or project. */
        UsagePart: {
            /** @description The average over the whole period. Time without measurements counts as no usage. */
            mean?: components["schemas"]["Sample"];
            /** @description `PROJECT/VM`, or `PROJECT`. */
            name: string;
            /** @description Oldest first. Periods without measurements are omitted. */
            samples?: components["schemas"]["Sample"][];
        };
        /** @description Current usage. */
        Use: {
            /** @description The host of a VM. */
            host?: string;
            /** @description The name of the VM or host. */
            name?: string;
            /** @description The project of a VM; empty for a host. */
            project?: string;
            sample?: components["schemas"]["Sample"];
        };
        Version: {
            /** @description The API's certificate authority, PEM. */
            authority?: string;
            clusterId?: string;
            /** Format: uint32 */
            protocolVersion?: number;
            version?: string;
        };
        /** @description A VLAN on a bridge that exists on the hosts. */
        Vlan: {
            /** @description The bridge's name. */
            bridge: string;
            /**
             * Format: uint32
             * @description 1 to 4094.
             */
            id: number;
        };
        /** @description A virtual machine: its spec, and its current state. */
        Vm: {
            /** @description Its IP addresses. First those on networks that span hosts, also while it is stopped, unless a restart is pending. Then others of the running guest, from its guest agent or else from its host's DHCP server. */
            readonly addresses?: string[];
            /** @description Whether it was adopted: it existed on its host before the cluster knew it. Its disks also keep their old file names, and DeleteVm removes both the old and the new ones. */
            readonly adopted?: boolean;
            /** @description The snapshot that it was cloned from. A name is empty if the snapshot or its VM was deleted. */
            readonly clonedFrom?: components["schemas"]["SnapshotOfVm"];
            /**
             * Format: uint64
             * @description Its current price, millionths of the cluster's currency per hour: its rented machine with disks and address, or its share of an own host. Absent if it has no host, or its host has no price, and in ListEvents.
             */
            readonly costMicrosPerHour?: string;
            /**
             * Format: date-time
             * @description RFC 3339.
             */
            readonly createdAt: string;
            /** @description The name by which guests on these networks find it, such as db.default.internal; empty without such a NIC. */
            readonly dnsName?: string;
            /** @description The stricter of its own disk limits and its project's maximum; absent if it has no limits or no host, or is rented. */
            readonly effectiveDiskLimits?: components["schemas"]["DiskLimits"];
            /**
             * Format: uint64
             * @description Changes with the VM. An update that carries it is refused if the VM has changed since.
             */
            readonly etag: string;
            /** @description The IP address of its external address; empty if it has none, and in ListEvents. */
            readonly externalAddress?: string;
            /** @description Names of the first 50 firewalls that protect these NICs. Without any, they accept everything that reaches them. Empty in ListEvents. */
            readonly firewalls?: string[];
            /** @description The name of its VM group; empty for a single VM. */
            readonly group?: string;
            /** @description The fields with secrets that have a value and were left out, such as `spec.user_data`. */
            readonly hidden?: string[];
            /** @description The host it is on; empty while it has none. */
            readonly host?: string;
            /** @description Never changes and is never reused. */
            readonly id: string;
            /** @description The id of its instance on that host; the hypervisor knows it by this id. */
            readonly instance?: string;
            /** @description MAC addresses of its NICs, in order. */
            readonly macs?: string[];
            /** @description Its state in that group. */
            readonly membership?: components["schemas"]["VmMembership"];
            /** @description Why it is not in its desired state: why no host can take it, or the error from its host. */
            readonly message?: string;
            /** @description Why its host, or a place with a copy of its disks, no longer meets its rules for countries, agreements or round trips; empty if they do. The VM stays where it is. */
            readonly misplacement?: string;
            /** @description Unique in the project. */
            name: string;
            /** @description Its NICs on networks that span hosts, in order. */
            readonly nicAddresses?: components["schemas"]["NicAddress"][];
            /** @description The operation in progress. */
            readonly operation?: string;
            /**
             * @description pending, creating, starting, running, pausing, paused, stopping, stopped, migrating, restarting, failed, unknown, deleting or passive. unknown: its host is unreachable, and the guest may or may not run. passive: it is a copy of a VM that is active in another cluster.
             * @enum {string}
             */
            readonly phase: "pending" | "creating" | "starting" | "running" | "pausing" | "paused" | "stopping" | "stopped" | "migrating" | "restarting" | "failed" | "unknown" | "deleting" | "passive";
            /**
             * @description running, paused or stopped: the desired power state.
             * @enum {string}
             */
            power?: "running" | "paused" | "stopped";
            /** @description The ids of the VMs whose guest it continues: the first one of which it is a restore, and the one that its migration to or from a cloud has left behind, while that is kept. Only in GetVm. */
            readonly predecessors?: string[];
            /** @description The background steps for it that keep failing on its host, each with its last error. */
            readonly problems?: string[];
            /** @description The project it belongs to. */
            project: string;
            /** @description The machine that is rented for it, if its host is a zone of a provider. */
            readonly rental?: components["schemas"]["Rental"];
            /** @description Whether a change of the spec waits for the next start, or an adopted guest still has its old machine. */
            readonly restartNeeded?: boolean;
            /**
             * Format: uint32
             * @description Consecutive restarts after crashes.
             */
            readonly restarts?: number;
            /** @description The times at which it runs; absent if it has no schedule. */
            schedule?: components["schemas"]["VmSchedule"];
            /** @description The desired configuration. */
            spec: components["schemas"]["VmSpec"];
            /**
             * Format: uint64
             * @description Changes only with the spec. Only GetVm returns it, to those who may read the whole spec.
             */
            readonly specEtag?: string;
            /** @description Whether its next start continues its guest from saved memory. Its phase is stopped meanwhile. */
            readonly suspended?: boolean;
            /** @description Set while it is in a rented machine that has a NIC on a network. */
            readonly tunnel?: components["schemas"]["Tunnel"];
            /** @description SHA-256 of its user data, hexadecimal; empty if it has none. Viewers do not get it, since they could test guesses. */
            readonly userDataSha256?: string;
        };
        VmActionRequest: {
            mutation?: components["schemas"]["Mutation"];
            project?: string;
            /** @description Name or id. */
            vm?: string;
        };
        /** @description How many VMs a list has, on all pages. */
        VmCounts: {
            /** @description By host; without those that have none. */
            hosts?: {
                [key: string]: number;
            };
            /** @description By phase. */
            phases?: {
                [key: string]: number;
            };
            /** @description By project. */
            projects?: {
                [key: string]: number;
            };
            /** Format: uint32 */
            total?: number;
        };
        /** @description The defaults of a new VM. CreateVm applies the failover, the hardware version and the CPU; clients propose the others. */
        VmDefaults: {
            /** @description As in VmSpec. */
            cpu?: string;
            /**
             * @description stay or restart: the failover for a VM whose disks are in a pool, unless it is pinned to a host, or has a TPM and hardware version 1.
             * @enum {string}
             */
            failoverInPool: "stay" | "restart";
            /**
             * Format: uint32
             * @description The newest version that all of the cluster's own hosts have.
             */
            hardwareVersion: number;
            /**
             * Format: uint32
             * @description Memory, MiB.
             */
            memoryMib: number;
            /** @description Network interfaces, on networks that every member of the project may use. */
            nics?: components["schemas"]["Nic"][];
            /**
             * Format: uint32
             * @description Virtual CPUs.
             */
            vcpus: number;
            /** @description The values that replace these for Windows. */
            windows?: components["schemas"]["WindowsDefaults"];
        };
        /** @description VMs from one template, whose number follows a schedule, a load and its forecast. ListVms with the filter `group=NAME` lists them. */
        VmGroup: {
            /** @description Its latest changes, newest first. Only in GetVmGroup. */
            readonly activities?: components["schemas"]["VmGroupActivity"][];
            /**
             * Format: uint64
             * @description The sum of its VMs' prices, as in Vm. Absent if none has a price.
             */
            readonly costMicrosPerHour?: string;
            readonly counts: components["schemas"]["VmGroupCounts"];
            /**
             * Format: date-time
             * @description RFC 3339.
             */
            readonly createdAt: string;
            /**
             * Format: uint32
             * @description The number of VMs that it should have.
             */
            readonly desired?: number;
            /** @description The name that leads guests to its healthy VMs, such as web.shop.internal; empty if they are on no network that spans hosts. */
            readonly dnsName?: string;
            /**
             * Format: uint64
             * @description Changes with the spec. An update that carries it is refused if the spec has changed since.
             */
            readonly etag: string;
            /**
             * @description stay, rebuild or restart: the failover that its VMs get.
             * @enum {string}
             */
            readonly failover?: "stay" | "rebuild" | "restart";
            /** @description The fields with secrets that have a value and were left out, such as `spec.template.user_data`. */
            readonly hidden?: string[];
            /** @description Never changes and is never reused. */
            readonly id: string;
            /**
             * Format: double
             * @description The current load: the average CPU use of its VMs in percent, or the posted number. Absent without a fresh one.
             */
            readonly load?: number;
            /**
             * Format: uint32
             * @description The count that ScaleVmGroup set; absent if there is none.
             */
            readonly manualCount?: number;
            /**
             * Format: date-time
             * @description When that count ends, RFC 3339.
             */
            readonly manualUntil?: string;
            /** @description Why it is short, or why its rollout waits. */
            readonly message?: string;
            /** @description Unique in the project. */
            name: string;
            /** @description Whether scaling and rollouts are suspended. */
            readonly paused?: boolean;
            project: string;
            /** @description Present if the newest template failed and the last healthy one is back. */
            readonly rollback?: components["schemas"]["VmGroupRollback"];
            spec: components["schemas"]["VmGroupSpec"];
            /**
             * @description complete, growing, shrinking, replacing, short, rolled_back or paused. short: VMs have no host, cannot be created, keep failing, or are on unreachable hosts.
             * @enum {string}
             */
            readonly state: "complete" | "growing" | "shrinking" | "replacing" | "short" | "rolled_back" | "paused";
            /** @description The state in a few words, such as `replacing 7 of 24`. */
            readonly summary: string;
            /**
             * Format: uint32
             * @description The version of the template in `spec`.
             */
            readonly templateVersion?: number;
        };
        /** @description A change of a group's VMs or template. */
        VmGroupActivity: {
            /**
             * Format: date-time
             * @description RFC 3339.
             */
            at: string;
            /** @description Whether a failure caused it. */
            failure?: boolean;
            message: string;
        };
        /** @description The VMs of a group, counted. */
        VmGroupCounts: {
            /**
             * Format: uint32
             * @description VMs that get no new connections and will be deleted.
             */
            draining?: number;
            /**
             * Format: uint32
             * @description Of `vms`, those that get connections.
             */
            healthy?: number;
            /**
             * Format: uint32
             * @description Of `vms`, those from another template than the current one.
             */
            outdated?: number;
            /**
             * Format: uint32
             * @description Of `vms`, those that have no host yet.
             */
            unplaceable?: number;
            /**
             * Format: uint32
             * @description All but those that are draining, deleting or kept after a failure.
             */
            vms?: number;
        };
        /** @description The reasons for a group's number of VMs. */
        VmGroupExplanation: {
            /**
             * Format: uint32
             * @description The number of VMs that follows from the reasons.
             */
            desired?: number;
            /** @description Further facts, such as a load that is no longer posted, or the price of a cloud's monitoring. */
            notes?: string[];
            reasons?: components["schemas"]["VmGroupReason"][];
            /** @description One line, such as `12 VMs: forecast 12, now 9, schedule 4, budget allows 14`. */
            summary: string;
        };
        /** @description A group's load and VMs over time. */
        VmGroupHistory: {
            /** @description The expected load and number of VMs in the next 24 hours. Empty while there is too little history. */
            forecast?: components["schemas"]["VmGroupSample"][];
            /** @description Oldest first. Periods without measurements are omitted. */
            samples?: components["schemas"]["VmGroupSample"][];
            /**
             * Format: uint32
             * @description Time between two of `samples`.
             */
            stepSeconds?: number;
            /**
             * Format: uint64
             * @description The end of the history, Unix seconds.
             */
            until?: string;
        };
        /** @description One input to a group's number of VMs. */
        VmGroupReason: {
            /**
             * Format: uint32
             * @description The number of VMs that it asks for or allows; absent if it has none.
             */
            count?: number;
            /** @description Whether it determined the number. */
            decisive?: boolean;
            /** @description The facts behind the count, or why there is none. */
            message?: string;
            /**
             * @description forecast, now, schedule, min, max, budget, manual, paused or delay. max and budget are upper limits. delay: the group keeps its VMs for now, because it shrinks slowly or has no fresh load.
             * @enum {string}
             */
            source: "forecast" | "now" | "schedule" | "min" | "max" | "budget" | "manual" | "paused" | "delay";
        };
        /** @description A template that failed. */
        VmGroupRollback: {
            /**
             * Format: date-time
             * @description RFC 3339.
             */
            at?: string;
            /** @description The health check that the template had. The rollback restored the earlier one, so send this one with the template. */
            healthCheck?: string;
            /** @description The name of the failed VM that is kept for inspection; empty if there is none. */
            keptVm?: string;
            /** @description How its VMs failed. */
            message?: string;
            /** @description To try it again, send it with UpdateVmGroup. */
            template: components["schemas"]["VmSpec"];
        };
        /** @description A group's load and VMs in a period. */
        VmGroupSample: {
            /**
             * Format: uint64
             * @description The start of the period, Unix seconds.
             */
            at?: string;
            /**
             * Format: float
             * @description The peak load: CPUs in use, or the posted number. Absent for a period without a load.
             */
            load?: number;
            /**
             * Format: float
             * @description The VMs that this load needs at the current target.
             */
            needed?: number;
            /**
             * Format: float
             * @description Healthy VMs, on average.
             */
            vms?: number;
        };
        /** @description The configuration of a VM group. */
        VmGroupSpec: {
            /**
             * Format: uint32
             * @description The time for which a VM gets no new connections before it is deleted; 30 if absent.
             */
            drainSeconds?: number;
            /**
             * Format: uint32
             * @description The time that a new VM has to become healthy; 300 if absent.
             */
            graceSeconds?: number;
            /** @description `tcp:PORT`, `http:PORT/PATH` or `agent`. If empty, a running VM is healthy. */
            healthCheck?: string;
            /**
             * Format: uint32
             * @description The most VMs, not counting those that are being replaced.
             */
            max?: number;
            /**
             * Format: uint32
             * @description The fewest VMs.
             */
            min?: number;
            /**
             * Format: uint32
             * @description The number of VMs that are never spot machines, although the template asks for those.
             */
            notSpot?: number;
            /** @description The fewest VMs at times of the week, such as `mon-fri 7-20=6`. */
            schedule?: string[];
            /** @description The load for each VM: `cpu=90` for percent of its CPUs, or `load=50` for its share of the number that PostVmGroupLoad gets. Empty to follow only `min` and the schedule. */
            target?: string;
            /** @description The configuration of each VM. A change replaces the VMs, a fifth at a time. `publish` is the exception: these ports belong to the group, which spreads their connections over its healthy VMs. An empty `failover` means rebuild, or restart with a pool, or stay if the template allows neither. Responses leave out that default. */
            template: components["schemas"]["VmSpec"];
            /** @description The time zone of the schedule, such as Europe/Berlin; empty for UTC. */
            timeZone?: string;
        };
        /** @description The state of a VM in its group. */
        VmMembership: {
            /** @description Why it is not healthy. */
            message?: string;
            /**
             * Format: date-time
             * @description The end of the hour for which budgets cover its machine, RFC 3339; empty if they cover it without an end.
             */
            paidUntil?: string;
            /** @description Whether the group never deletes or replaces it. */
            protected?: boolean;
            /**
             * @description starting, healthy, unhealthy, blocked, draining or kept. blocked: it runs, but its health check or the published ports cannot reach it. kept: it failed, and stays for inspection.
             * @enum {string}
             */
            state: "starting" | "healthy" | "unhealthy" | "blocked" | "draining" | "kept";
            /**
             * Format: uint32
             * @description The version of the group's template that it was created from.
             */
            templateVersion?: number;
        };
        /** @description The outcome of balancing for one VM. */
        VmOutcome: {
            /**
             * Format: float
             * @description The CPUs that it needs, as a mean of five minutes.
             */
            demandCpus?: number;
            project: string;
            /** @description The effect of the migration, or why the VM stays. */
            reason: string;
            /** @description The name of the host to which it moves; empty if it stays. */
            to?: string;
            /** @description The VM's name. */
            vm: string;
        };
        /** @description The times of the week at which a VM runs. It is started when a period begins, and stopped when it ends. A manual start or stop holds until then. */
        VmSchedule: {
            /** @description Such as Europe/Berlin; empty for UTC. */
            timeZone?: string;
            /** @description Days and hours, such as `mon-fri 7-20`. */
            times: string;
        };
        /** @description Some VMs of a project. */
        VmSelection: {
            /**
             * Format: uint32
             * @description How many there are.
             */
            count?: number;
            /** @description The names of the first 50, in order. */
            names?: string[];
        };
        /** @description The configuration of a VM. */
        VmSpec: {
            /** @description The ISO image in each of at most two CD drives; `none` for an empty drive. A running guest's CDs change at once, but it gets or loses the drives at its next start. It boots from the first drive if its first disk cannot boot. */
            cdroms?: string[];
            /** @description Appended to the kernel command line; only for images that are a kernel. Hidden from viewers. */
            cmdline?: string;
            /** @description The CPU model that the guest sees. Empty gives a new VM baseline, and means x86-64-v2 in an existing one. With x86-64-v2 it can migrate between hosts of any vendor. x86-64-v3 needs hosts that support it, and both have a variant that ends in -aes. baseline has what all hosts of one vendor have on which the VM may run. host exposes everything its host has; the VM can then migrate only to hosts with the same CPU. Or a model from the hosts' cpu_models. */
            cpu?: string;
            /** @description The VM cannot be deleted while this is set. */
            deletionProtection?: boolean;
            /** @description Notes for people, at most 4 KiB. They can change at any time, and neither the guest nor a provider gets them. */
            description?: string;
            /** @description The number of its host's devices that it gets, by kind. It needs a quota for each. USB devices change at once, and PCI devices at the next start. */
            devices?: {
                [key: string]: number;
            };
            /** @description virtio or sata: how the guest sees its disks. virtio, the default. sata: for a guest that has no virtio drivers yet, such as the installer of Windows. Takes effect at the next start. */
            diskBus?: string;
            /** @description The rate limits of its disks and volumes. Its project's maximum also applies. An update without this field keeps the limits, unless its mask names the field; an empty value removes them. */
            diskLimits?: components["schemas"]["DiskLimits"];
            /** @description Additional, empty disks. */
            disks?: components["schemas"]["Disk"][];
            /** @description Whether its own disks are encrypted. The cluster needs a data key. MoveVmDisks encrypts the disks of a VM that exists, and nothing decrypts them. */
            encrypt?: boolean;
            /**
             * @description stay, rebuild or restart: what happens when its host is lost. stay: it waits for its host, with its disks. rebuild: it is created again on another host, with new disks from the image. restart: it starts on another host with its own disks, from a pool or a replica. With rebuild and restart, its host ends the guest when it cannot renew its lease, and the VM starts elsewhere only once the guest is known to have ended. Empty: stay or, for a new VM in a pool, what the setting failover-by-default says.
             * @enum {string}
             */
            failover?: "stay" | "rebuild" | "restart";
            /** @description Names of VMs in its project that fail over before it, if they have to. */
            failoverAfter?: string[];
            /**
             * Format: uint32
             * @description VMs with a higher priority fail over first, 0 to 100; 50 if absent.
             */
            failoverPriority?: number;
            /** @description bios, uefi or uefi-secure: what starts the guest's operating system. bios, the default. uefi-secure: UEFI with Secure Boot, which starts only what is signed with Microsoft's keys. Takes effect at the next start. */
            firmware?: string;
            /**
             * Format: uint32
             * @description 1, 2 or 3: the generation of its virtual hardware. 2 is faster, and its TPM and UEFI variables follow snapshots, replicas and failovers. With 3, a running guest also gets more vCPUs and memory at once, if it has room for them. 0 gives a new VM the newest that all hosts have. An existing one keeps its version and, if `cpu` and `failover` are empty, baseline and restart. If the following fields are empty as well, it keeps those too.
             */
            hardwareVersion?: number;
            /** @description The only host it may be placed on; empty for any. Changing it needs a credential for the whole cluster, and moves nothing: a VM that has a host can be pinned only to that one. */
            host?: string;
            /** @description The image it boots from; `empty` for an empty root disk, which needs root_disk_mib. */
            image: string;
            /** @description Labels, for filters, placement rules, migration policies and alert rules. */
            labels?: {
                [key: string]: string;
            };
            /** @description QEMU's machine type, such as pc-q35-7.2. Empty: it is chosen at each start, or once for Windows. */
            machineType?: string;
            /**
             * Format: uint32
             * @description Memory, MiB.
             */
            memoryMib: number;
            /** @description cloud-init network configuration; empty for DHCP on all NICs. Hidden from viewers. */
            networkConfig?: string;
            /** @description Network interfaces. */
            nics?: components["schemas"]["Nic"][];
            /**
             * @description linux or windows: the family of its operating system. linux, the default: also every other system.
             * @enum {string}
             */
            os?: "linux" | "windows";
            /** @description Rules for choosing its host; empty for any host. */
            placement?: components["schemas"]["PlacementRules"];
            /** @description The storage pool for its disks, which other hosts can reach too; empty for disks on its host. */
            pool?: string;
            /** @description Ports of every host that lead to it, such as `443`, `53/udp` or `8443:443`, where the hosts' port comes first. They lead to its first NIC that is not on a private network, which must be on a network that spans hosts. */
            publish?: string[];
            /** @description Limits for renting a machine for it when the cluster's own hosts are full; absent to rent none. Its project must be offered a provider. */
            rent?: components["schemas"]["Rent"];
            /**
             * Format: uint32
             * @description Size of the root disk, MiB; 0 for the image's own size.
             */
            rootDiskMib?: number;
            /**
             * @description always, on_failure or manual: when a guest that has ended is started again. on_failure, the default: only after a crash. manual: never.
             * @enum {string}
             */
            runPolicy?: "always" | "on_failure" | "manual";
            /**
             * Format: uint32
             * @description Each start of its guest waits until the VMs in `failover_after` have run for this many seconds, at most 3600. It waits 5 seconds for one that is stopped, and at most 5 minutes for one that does not come up. With 0 only failovers and the start of the cluster keep the order. An update without this field keeps the delay, unless its mask names the field.
             */
            startDelaySeconds?: number;
            /** @description The time zone of its hardware clock, such as Europe/Berlin; empty for UTC. Only for Windows. */
            timeZone?: string;
            /** @description Whether it has a TPM 2.0. Takes effect at the next start. */
            tpm?: boolean;
            /** @description The content of autounattend.xml for Windows Setup, at most 64 KiB. Hidden from viewers. */
            unattend?: string;
            /**
             * Format: date-time
             * @description When the VM expires and is deleted, RFC 3339, at most 28 days ahead; empty for never. Volumes are kept. Budgets count a rented machine only until then.
             */
            until?: string;
            /** @description cloud-init user data. Hidden from viewers. */
            userData?: string;
            /**
             * Format: byte
             * @description cloud-init user data that is not text, such as a gzip file; instead of user_data. Hidden from viewers.
             */
            userDataBytes?: string;
            /**
             * Format: uint32
             * @description Virtual CPUs.
             */
            vcpus: number;
        };
        /** @description A guest's resource usage since it was started, as measured by its host. */
        VmUsage: {
            /** Format: uint64 */
            cpuNs?: string;
            /**
             * Format: uint32
             * @description The most layers that one of its disks has. Snapshots add layers, and its host merges those that are no longer needed. Absent if its host does not count them.
             */
            diskLayers?: number;
            /** Format: uint64 */
            diskReadBytes?: string;
            /** Format: uint64 */
            diskWrittenBytes?: string;
            /**
             * Format: uint64
             * @description Memory that the host holds for the guest, MiB.
             */
            memoryMib?: string;
            /** Format: uint64 */
            networkReceivedBytes?: string;
            /** Format: uint64 */
            networkSentBytes?: string;
        };
        /** @description A disk that outlives VMs. At most one VM has it at a time. */
        Volume: {
            /**
             * Format: date-time
             * @description RFC 3339.
             */
            readonly createdAt?: string;
            /** @description Whether it is deleted with the VM that has it. */
            deleteWithVm?: boolean;
            /** @description Whether it is encrypted. MoveVolume encrypts a volume that exists, and nothing decrypts it. */
            encrypt?: boolean;
            /**
             * Format: uint64
             * @description Changes with the volume. An update that carries it is refused if the volume has changed since.
             */
            readonly etag?: string;
            /** @description The host it is on: that of the first VM that had it. Empty before that, and for volumes in a pool. */
            readonly host?: string;
            readonly id?: string;
            /** @description The snapshot whose memory it holds, as VM/SNAPSHOT; empty for other volumes. It is deleted with that snapshot. */
            readonly memoryOf?: string;
            /** @description Unique in the project. */
            name?: string;
            /** @description The storage pool it is in; empty for a volume on a host. */
            pool?: string;
            project?: string;
            /** @description Whether guests can only read it, because it holds a disk of a backup. */
            readonly readOnly?: boolean;
            /** @description The serial number of the volume. A Linux guest has it as /dev/disk/by-id/virtio-SERIAL. */
            readonly serial?: string;
            /**
             * Format: uint32
             * @description Size, MiB. It can only grow.
             */
            sizeMib?: number;
            /**
             * @description available, restoring, attaching, attached, detaching, moving, deleting or memory. restoring: it is being filled from a backup. detaching: the guest has not released it yet. moving: its files are being copied to another place.
             * @enum {string}
             */
            readonly state?: "available" | "restoring" | "attaching" | "attached" | "detaching" | "moving" | "deleting" | "memory";
            /** @description The name of the VM that has it. Terraform should have the VM's id here. */
            vm?: string;
            /** @description The id of the VM that has it. */
            readonly vmId?: string;
        };
        WaitOperationRequest: {
            operation?: string;
            /**
             * Format: uint32
             * @description How long to wait, in milliseconds; 0 for 30 s, at most 60 s. An operation that has not ended by then is returned as it is.
             */
            timeoutMs?: number;
        };
        WakeHostRequest: {
            /** @description Name or id. */
            host?: string;
            mutation?: components["schemas"]["Mutation"];
            /** @description Runs the wake program of a host that is on. Once the host's power is no longer testing, its power_failure has the result. */
            test?: boolean;
        };
        /** @description A VM to plan. */
        WantedVm: {
            /** @description As in CreateVmRequest: plans a new VM as a clone of this snapshot. If no host can take the clone, the result's message says so to members of the project too. */
            from?: components["schemas"]["SnapshotOfVm"];
            name?: string;
            /** @description Empty for `default` or, with the credential of a project, for that one. */
            project?: string;
            spec?: components["schemas"]["VmSpec"];
        };
        /** @description An effect of a change that users should know. Tools show it, and do not ask. */
        Warning: {
            /** @description As in Loss. */
            kind?: string;
            /** @description The warning as a sentence. */
            message?: string;
            name?: string;
            project?: string;
            /**
             * @description purge, reboot, detach, expiry, unprotected, price_limit, object_lock, disks, rollout, network, schedule, sockets, kept_disks, restart_needed, managed, unplaceable, start_order or cloud_init. docs/reference/losses.md explains them. Only a dry run has disks, reboot and detach, and only PlanChanges has unplaceable.
             * @enum {string}
             */
            what: "purge" | "reboot" | "detach" | "expiry" | "unprotected" | "price_limit" | "object_lock" | "disks" | "rollout" | "network" | "schedule" | "sockets" | "kept_disks" | "restart_needed" | "managed" | "unplaceable" | "start_order" | "cloud_init";
        };
        WatchResponse: {
            /** Format: uint64 */
            bookmark?: string;
            /** @description An event, or a bookmark: everything up to its revision was sent. */
            event?: components["schemas"]["Event"];
        };
        /** @description The least on which Windows 11 installs. The fields are those of VmSpec. */
        WindowsDefaults: {
            firmware: string;
            /** Format: uint32 */
            memoryMib: number;
            tpm?: boolean;
            /** Format: uint32 */
            vcpus: number;
        };
        WriteBlocksRequest: {
            /**
             * Format: byte
             * @description The content of the extents that are not zeros, one after the other.
             */
            data?: string;
            extents?: components["schemas"]["BlockExtent"][];
            /**
             * Format: uint64
             * @description See `IncomingVm.fence`.
             */
            fence?: string;
            /** @description Whether all other blocks of the part are written. */
            last?: boolean;
            /** @description root, disk-NUMBER, volume-ID, nvram or tpm. */
            part?: string;
            project?: string;
            /** @description The VM's id. */
            vm?: string;
        };
        WriteBlocksResponse: Record<string, never>;
        /** @description One step of an upload. The steps append to a temporary file, and the last one renames it. */
        WriteGuestFileRequest: {
            /**
             * Format: byte
             * @description At most 512 KiB.
             */
            data?: string;
            /**
             * Format: uint32
             * @description The permission bits of a new file. A file that is replaced keeps its owner and permissions.
             */
            mode?: number;
            /** @description The file's name if `path` is a directory. */
            name?: string;
            /**
             * Format: uint64
             * @description The number of bytes in the earlier steps.
             */
            offset?: string;
            /** @description The absolute path of the file, or of a directory. */
            path?: string;
            /** @description Empty for `default` or, with the credential of a project, for that one. */
            project?: string;
            /** @description `append` if more follows, `commit` for the last data, `discard` to remove the temporary file. */
            step?: string;
            /**
             * Format: uint64
             * @description A random number, the same in all steps.
             */
            upload?: string;
            /** @description Name or id. */
            vm?: string;
        };
        WriteGuestFileResponse: Record<string, never>;
        /** @description A zone of a provider. */
        Zone: {
            /** @description Machine types that the provider has run out of. */
            closed?: string[];
            /** @description The name of the host that represents it. */
            host?: string;
            /** @description The capabilities that its driver lacks: migrate, pause, console, disks, screen, uefi, tpm, adopt, backup, undelete, migrate_layers, rebuild, guest_access, networks, replicas. */
            lacks?: string[];
            /**
             * Format: uint32
             * @description Machine types of the region whose price is known.
             */
            machineTypes?: number;
            /** @description Why the region's machine types cannot be read, or why it has none; empty if it has some and they can be read. */
            offersFailure?: string;
            /**
             * Format: date-time
             * @description When the prices were set or read, RFC 3339; empty if none are known.
             */
            pricedAt?: string;
            /** @description Why the provider refused a machine type that is closed; empty if none is. */
            refusal?: string;
            region?: string;
            /**
             * Format: uint32
             * @description Machine types of the region that can be rented as spot machines.
             */
            spotTypes?: number;
            /** @description ready or unattended. unattended: no node drives it; its VMs keep running. */
            status?: string;
            zone?: string;
        };
    };
    responses: never;
    parameters: never;
    requestBodies: never;
    headers: never;
    pathItems: never;
}
export type GoogleRpcStatus = components['schemas']['google.rpc.Status'];
export type AbandonOperationRequest = components['schemas']['AbandonOperationRequest'];
export type AcceptInvitationRequest = components['schemas']['AcceptInvitationRequest'];
export type AcceptInvitationResponse = components['schemas']['AcceptInvitationResponse'];
export type AcceptReplicaRequest = components['schemas']['AcceptReplicaRequest'];
export type AcceptStoreLossRequest = components['schemas']['AcceptStoreLossRequest'];
export type AcknowledgeAlertRequest = components['schemas']['AcknowledgeAlertRequest'];
export type AcquireLockRequest = components['schemas']['AcquireLockRequest'];
export type AcquireLockResponse = components['schemas']['AcquireLockResponse'];
export type ActOnVmsRequest = components['schemas']['ActOnVmsRequest'];
export type ActivateVmRequest = components['schemas']['ActivateVmRequest'];
export type Activity = components['schemas']['Activity'];
export type AddMemberRequest = components['schemas']['AddMemberRequest'];
export type Address = components['schemas']['Address'];
export type AddressPool = components['schemas']['AddressPool'];
export type AdjustPricesRequest = components['schemas']['AdjustPricesRequest'];
export type AdoptOrphanedDiskRequest = components['schemas']['AdoptOrphanedDiskRequest'];
export type AdoptVmRequest = components['schemas']['AdoptVmRequest'];
export type AdoptableVm = components['schemas']['AdoptableVm'];
export type Advice = components['schemas']['Advice'];
export type AdviceMove = components['schemas']['AdviceMove'];
export type AdvicePolicy = components['schemas']['AdvicePolicy'];
export type AdviceSize = components['schemas']['AdviceSize'];
export type Alert = components['schemas']['Alert'];
export type AlertRule = components['schemas']['AlertRule'];
export type Amounts = components['schemas']['Amounts'];
export type ApplyAdviceRequest = components['schemas']['ApplyAdviceRequest'];
export type AssignStoreBackupsRequest = components['schemas']['AssignStoreBackupsRequest'];
export type AttachVolumeRequest = components['schemas']['AttachVolumeRequest'];
export type AuditChange = components['schemas']['AuditChange'];
export type AuditField = components['schemas']['AuditField'];
export type AuditHead = components['schemas']['AuditHead'];
export type AuditRecord = components['schemas']['AuditRecord'];
export type Authority = components['schemas']['Authority'];
export type Backup = components['schemas']['Backup'];
export type BackupCopy = components['schemas']['BackupCopy'];
export type BackupDisk = components['schemas']['BackupDisk'];
export type BackupFile = components['schemas']['BackupFile'];
export type BackupFilesResponse = components['schemas']['BackupFilesResponse'];
export type BackupFilesystem = components['schemas']['BackupFilesystem'];
export type BackupPolicy = components['schemas']['BackupPolicy'];
export type BackupStatus = components['schemas']['BackupStatus'];
export type BeginDeviceSignInRequest = components['schemas']['BeginDeviceSignInRequest'];
export type BeginDeviceSignInResponse = components['schemas']['BeginDeviceSignInResponse'];
export type BeginSignInRequest = components['schemas']['BeginSignInRequest'];
export type BeginSignInResponse = components['schemas']['BeginSignInResponse'];
export type BlockExtent = components['schemas']['BlockExtent'];
export type BootTest = components['schemas']['BootTest'];
export type Budget = components['schemas']['Budget'];
export type BudgetChange = components['schemas']['BudgetChange'];
export type CancelOperationRequest = components['schemas']['CancelOperationRequest'];
export type CancelRecoveryRequest = components['schemas']['CancelRecoveryRequest'];
export type CancelStandbyRequest = components['schemas']['CancelStandbyRequest'];
export type CapacityForecast = components['schemas']['CapacityForecast'];
export type CaptureImageRequest = components['schemas']['CaptureImageRequest'];
export type CaptureImageResponse = components['schemas']['CaptureImageResponse'];
export type Change = components['schemas']['Change'];
export type CheckCredentialResponse = components['schemas']['CheckCredentialResponse'];
export type CheckGuestAccessResponse = components['schemas']['CheckGuestAccessResponse'];
export type CheckTermsRequest = components['schemas']['CheckTermsRequest'];
export type CheckTermsResponse = components['schemas']['CheckTermsResponse'];
export type CloudOptions = components['schemas']['CloudOptions'];
export type Cluster = components['schemas']['Cluster'];
export type ClusterBackup = components['schemas']['ClusterBackup'];
export type ClusterCapacity = components['schemas']['ClusterCapacity'];
export type Commitment = components['schemas']['Commitment'];
export type ComparePricesResponse = components['schemas']['ComparePricesResponse'];
export type ConfirmAuthorityRequest = components['schemas']['ConfirmAuthorityRequest'];
export type ConfirmHostDeadRequest = components['schemas']['ConfirmHostDeadRequest'];
export type ConfirmProviderRequest = components['schemas']['ConfirmProviderRequest'];
export type ConfirmStandbyRequest = components['schemas']['ConfirmStandbyRequest'];
export type ConfirmStoreRequest = components['schemas']['ConfirmStoreRequest'];
export type ConnectionCheck = components['schemas']['ConnectionCheck'];
export type ConnectionExplanation = components['schemas']['ConnectionExplanation'];
export type ConsoleLog = components['schemas']['ConsoleLog'];
export type ConvertNatRequest = components['schemas']['ConvertNatRequest'];
export type ConvertedVm = components['schemas']['ConvertedVm'];
export type CopyProgress = components['schemas']['CopyProgress'];
export type CorrectedPrice = components['schemas']['CorrectedPrice'];
export type Cost = components['schemas']['Cost'];
export type CreateAddressRequest = components['schemas']['CreateAddressRequest'];
export type CreateBackupRequest = components['schemas']['CreateBackupRequest'];
export type CreateCredentialRequest = components['schemas']['CreateCredentialRequest'];
export type CreateCredentialResponse = components['schemas']['CreateCredentialResponse'];
export type CreateDataKeyRequest = components['schemas']['CreateDataKeyRequest'];
export type CreateDataKeyResponse = components['schemas']['CreateDataKeyResponse'];
export type CreateEmergencyCredentialRequest = components['schemas']['CreateEmergencyCredentialRequest'];
export type CreateFirewallRequest = components['schemas']['CreateFirewallRequest'];
export type CreateImageRequest = components['schemas']['CreateImageRequest'];
export type CreateIssuerRequest = components['schemas']['CreateIssuerRequest'];
export type CreateNetworkRequest = components['schemas']['CreateNetworkRequest'];
export type CreatePoolRequest = components['schemas']['CreatePoolRequest'];
export type CreateProjectRequest = components['schemas']['CreateProjectRequest'];
export type CreateProviderRequest = components['schemas']['CreateProviderRequest'];
export type CreateReceiverRequest = components['schemas']['CreateReceiverRequest'];
export type CreateSessionCodeRequest = components['schemas']['CreateSessionCodeRequest'];
export type CreateSessionRequest = components['schemas']['CreateSessionRequest'];
export type CreateSnapshotRequest = components['schemas']['CreateSnapshotRequest'];
export type CreateStoreRequest = components['schemas']['CreateStoreRequest'];
export type CreateTicketRequest = components['schemas']['CreateTicketRequest'];
export type CreateTokenRequest = components['schemas']['CreateTokenRequest'];
export type CreateTokenResponse = components['schemas']['CreateTokenResponse'];
export type CreateVmGroupRequest = components['schemas']['CreateVmGroupRequest'];
export type CreateVmRequest = components['schemas']['CreateVmRequest'];
export type CreateVolumeRequest = components['schemas']['CreateVolumeRequest'];
export type Credential = components['schemas']['Credential'];
export type Currency = components['schemas']['Currency'];
export type DataKey = components['schemas']['DataKey'];
export type DeleteOrphanResponse = components['schemas']['DeleteOrphanResponse'];
export type DeleteOrphanedDiskResponse = components['schemas']['DeleteOrphanedDiskResponse'];
export type DeleteSessionResponse = components['schemas']['DeleteSessionResponse'];
export type DeletedVm = components['schemas']['DeletedVm'];
export type DeletedVolume = components['schemas']['DeletedVolume'];
export type DetachVolumeRequest = components['schemas']['DetachVolumeRequest'];
export type DeviceQuota = components['schemas']['DeviceQuota'];
export type Disk = components['schemas']['Disk'];
export type DiskLimits = components['schemas']['DiskLimits'];
export type DismissAdviceRequest = components['schemas']['DismissAdviceRequest'];
export type DrainRow = components['schemas']['DrainRow'];
export type EstimateMigrationRequest = components['schemas']['EstimateMigrationRequest'];
export type Event = components['schemas']['Event'];
export type ExamineHostResponse = components['schemas']['ExamineHostResponse'];
export type ExplainVmResponse = components['schemas']['ExplainVmResponse'];
export type FailOverStandbyRequest = components['schemas']['FailOverStandbyRequest'];
export type Far = components['schemas']['Far'];
export type FieldChange = components['schemas']['FieldChange'];
export type FieldViolation = components['schemas']['FieldViolation'];
export type Finding = components['schemas']['Finding'];
export type FinishDeviceSignInRequest = components['schemas']['FinishDeviceSignInRequest'];
export type FinishDeviceSignInResponse = components['schemas']['FinishDeviceSignInResponse'];
export type FinishSignInRequest = components['schemas']['FinishSignInRequest'];
export type Firewall = components['schemas']['Firewall'];
export type FirewallSpec = components['schemas']['FirewallSpec'];
export type Forecast = components['schemas']['Forecast'];
export type ForecastHorizon = components['schemas']['ForecastHorizon'];
export type ForecastPoint = components['schemas']['ForecastPoint'];
export type ForeignVm = components['schemas']['ForeignVm'];
export type Freshness = components['schemas']['Freshness'];
export type GetMigrationScriptRequest = components['schemas']['GetMigrationScriptRequest'];
export type GuardedHost = components['schemas']['GuardedHost'];
export type HeldLockRequest = components['schemas']['HeldLockRequest'];
export type Host = components['schemas']['Host'];
export type HostDevice = components['schemas']['HostDevice'];
export type HostExplanation = components['schemas']['HostExplanation'];
export type HostLink = components['schemas']['HostLink'];
export type HostPrice = components['schemas']['HostPrice'];
export type HostVerdict = components['schemas']['HostVerdict'];
export type Image = components['schemas']['Image'];
export type ImageFile = components['schemas']['ImageFile'];
export type IncomingVm = components['schemas']['IncomingVm'];
export type Issuer = components['schemas']['Issuer'];
export type JoinRequest = components['schemas']['JoinRequest'];
export type JoinResponse = components['schemas']['JoinResponse'];
export type JoiningHost = components['schemas']['JoiningHost'];
export type KeepHostRequest = components['schemas']['KeepHostRequest'];
export type LabelHostRequest = components['schemas']['LabelHostRequest'];
export type LabelSelector = components['schemas']['LabelSelector'];
export type ListAddressPoolsResponse = components['schemas']['ListAddressPoolsResponse'];
export type ListAddressesResponse = components['schemas']['ListAddressesResponse'];
export type ListAdviceResponse = components['schemas']['ListAdviceResponse'];
export type ListAlertRulesResponse = components['schemas']['ListAlertRulesResponse'];
export type ListAlertsResponse = components['schemas']['ListAlertsResponse'];
export type ListAuditHeadsResponse = components['schemas']['ListAuditHeadsResponse'];
export type ListAuditRecordsResponse = components['schemas']['ListAuditRecordsResponse'];
export type ListBackupPoliciesResponse = components['schemas']['ListBackupPoliciesResponse'];
export type ListBackupStatusesResponse = components['schemas']['ListBackupStatusesResponse'];
export type ListBackupsResponse = components['schemas']['ListBackupsResponse'];
export type ListCommitmentsResponse = components['schemas']['ListCommitmentsResponse'];
export type ListCostsResponse = components['schemas']['ListCostsResponse'];
export type ListCredentialsResponse = components['schemas']['ListCredentialsResponse'];
export type ListDeletedVmsResponse = components['schemas']['ListDeletedVmsResponse'];
export type ListDeletedVolumesResponse = components['schemas']['ListDeletedVolumesResponse'];
export type ListEventsResponse = components['schemas']['ListEventsResponse'];
export type ListFirewallsResponse = components['schemas']['ListFirewallsResponse'];
export type ListForeignVmsResponse = components['schemas']['ListForeignVmsResponse'];
export type ListHostDevicesResponse = components['schemas']['ListHostDevicesResponse'];
export type ListHostPricesResponse = components['schemas']['ListHostPricesResponse'];
export type ListHostsResponse = components['schemas']['ListHostsResponse'];
export type ListImagesResponse = components['schemas']['ListImagesResponse'];
export type ListIssuersResponse = components['schemas']['ListIssuersResponse'];
export type ListLocationsResponse = components['schemas']['ListLocationsResponse'];
export type ListLocksResponse = components['schemas']['ListLocksResponse'];
export type ListMembersResponse = components['schemas']['ListMembersResponse'];
export type ListMigrationPoliciesResponse = components['schemas']['ListMigrationPoliciesResponse'];
export type ListNetworksResponse = components['schemas']['ListNetworksResponse'];
export type ListOffersResponse = components['schemas']['ListOffersResponse'];
export type ListOperationsResponse = components['schemas']['ListOperationsResponse'];
export type ListOrphanedDisksResponse = components['schemas']['ListOrphanedDisksResponse'];
export type ListOrphansResponse = components['schemas']['ListOrphansResponse'];
export type ListPoolsResponse = components['schemas']['ListPoolsResponse'];
export type ListProjectsResponse = components['schemas']['ListProjectsResponse'];
export type ListProvidersResponse = components['schemas']['ListProvidersResponse'];
export type ListQueuesResponse = components['schemas']['ListQueuesResponse'];
export type ListReceiversResponse = components['schemas']['ListReceiversResponse'];
export type ListRecoveriesResponse = components['schemas']['ListRecoveriesResponse'];
export type ListRentedHostsResponse = components['schemas']['ListRentedHostsResponse'];
export type ListReplicasResponse = components['schemas']['ListReplicasResponse'];
export type ListSavingsResponse = components['schemas']['ListSavingsResponse'];
export type ListSettingsResponse = components['schemas']['ListSettingsResponse'];
export type ListSignInsResponse = components['schemas']['ListSignInsResponse'];
export type ListSilencesResponse = components['schemas']['ListSilencesResponse'];
export type ListSnapshotsResponse = components['schemas']['ListSnapshotsResponse'];
export type ListStandbysResponse = components['schemas']['ListStandbysResponse'];
export type ListStoresResponse = components['schemas']['ListStoresResponse'];
export type ListTerritoriesResponse = components['schemas']['ListTerritoriesResponse'];
export type ListTokensResponse = components['schemas']['ListTokensResponse'];
export type ListUseResponse = components['schemas']['ListUseResponse'];
export type ListVmGroupsResponse = components['schemas']['ListVmGroupsResponse'];
export type ListVmsResponse = components['schemas']['ListVmsResponse'];
export type ListVolumesResponse = components['schemas']['ListVolumesResponse'];
export type Location = components['schemas']['Location'];
export type Lock = components['schemas']['Lock'];
export type Loss = components['schemas']['Loss'];
export type Maintenance = components['schemas']['Maintenance'];
export type MaintenanceOptions = components['schemas']['MaintenanceOptions'];
export type MaintenanceTurn = components['schemas']['MaintenanceTurn'];
export type MapImageRequest = components['schemas']['MapImageRequest'];
export type MappedImage = components['schemas']['MappedImage'];
export type MarkDeviceCleanedRequest = components['schemas']['MarkDeviceCleanedRequest'];
export type MarkDeviceCleanedResponse = components['schemas']['MarkDeviceCleanedResponse'];
export type MarkNodeFarRequest = components['schemas']['MarkNodeFarRequest'];
export type MarkNodeNearRequest = components['schemas']['MarkNodeNearRequest'];
export type MeasuredPoint = components['schemas']['MeasuredPoint'];
export type Member = components['schemas']['Member'];
export type MigrateVmRequest = components['schemas']['MigrateVmRequest'];
export type MigrationEstimate = components['schemas']['MigrationEstimate'];
export type MigrationPolicy = components['schemas']['MigrationPolicy'];
export type MigrationScript = components['schemas']['MigrationScript'];
export type MoveVmDisksRequest = components['schemas']['MoveVmDisksRequest'];
export type MoveVmRequest = components['schemas']['MoveVmRequest'];
export type MoveVolumeRequest = components['schemas']['MoveVolumeRequest'];
export type Mutation = components['schemas']['Mutation'];
export type NatConversion = components['schemas']['NatConversion'];
export type Network = components['schemas']['Network'];
export type NetworkName = components['schemas']['NetworkName'];
export type NetworkPairRequest = components['schemas']['NetworkPairRequest'];
export type Nic = components['schemas']['Nic'];
export type NicAddress = components['schemas']['NicAddress'];
export type Node = components['schemas']['Node'];
export type NodeProblem = components['schemas']['NodeProblem'];
export type Offer = components['schemas']['Offer'];
export type OfferedRegions = components['schemas']['OfferedRegions'];
export type Offers = components['schemas']['Offers'];
export type Operation = components['schemas']['Operation'];
export type OperationStep = components['schemas']['OperationStep'];
export type Orphan = components['schemas']['Orphan'];
export type OrphanedDisk = components['schemas']['OrphanedDisk'];
export type Outcome = components['schemas']['Outcome'];
export type PauseVmGroupRequest = components['schemas']['PauseVmGroupRequest'];
export type Picture = components['schemas']['Picture'];
export type PlacementRules = components['schemas']['PlacementRules'];
export type PlanChangesRequest = components['schemas']['PlanChangesRequest'];
export type PlanChangesResponse = components['schemas']['PlanChangesResponse'];
export type PlanMaintenanceRequest = components['schemas']['PlanMaintenanceRequest'];
export type PlanRecoveryRequest = components['schemas']['PlanRecoveryRequest'];
export type PlanVmGroupRequest = components['schemas']['PlanVmGroupRequest'];
export type PlanVmsRequest = components['schemas']['PlanVmsRequest'];
export type PlanVmsResponse = components['schemas']['PlanVmsResponse'];
export type PlannedCall = components['schemas']['PlannedCall'];
export type PlannedRefusal = components['schemas']['PlannedRefusal'];
export type PlannedResult = components['schemas']['PlannedResult'];
export type PlannedVm = components['schemas']['PlannedVm'];
export type Pool = components['schemas']['Pool'];
export type PostVmGroupLoadRequest = components['schemas']['PostVmGroupLoadRequest'];
export type PostVmGroupLoadResponse = components['schemas']['PostVmGroupLoadResponse'];
export type PreviewDrainResponse = components['schemas']['PreviewDrainResponse'];
export type ProbeHostsRequest = components['schemas']['ProbeHostsRequest'];
export type Project = components['schemas']['Project'];
export type ProtectBackupRequest = components['schemas']['ProtectBackupRequest'];
export type ProtectVmRequest = components['schemas']['ProtectVmRequest'];
export type Provider = components['schemas']['Provider'];
export type Queue = components['schemas']['Queue'];
export type Quota = components['schemas']['Quota'];
export type Quote = components['schemas']['Quote'];
export type ReadAuditChainResponse = components['schemas']['ReadAuditChainResponse'];
export type ReadGuestFileRequest = components['schemas']['ReadGuestFileRequest'];
export type ReadGuestFileResponse = components['schemas']['ReadGuestFileResponse'];
export type ReadSnapshotResponse = components['schemas']['ReadSnapshotResponse'];
export type RebootVmRequest = components['schemas']['RebootVmRequest'];
export type RebuildVmRequest = components['schemas']['RebuildVmRequest'];
export type Receiver = components['schemas']['Receiver'];
export type Recovery = components['schemas']['Recovery'];
export type RecoveryHost = components['schemas']['RecoveryHost'];
export type RecoveryMachines = components['schemas']['RecoveryMachines'];
export type RecoveryOptions = components['schemas']['RecoveryOptions'];
export type RecoveryVm = components['schemas']['RecoveryVm'];
export type RefreshAdviceRequest = components['schemas']['RefreshAdviceRequest'];
export type RehearseStandbyRequest = components['schemas']['RehearseStandbyRequest'];
export type RemoteOptions = components['schemas']['RemoteOptions'];
export type RemoveMemberRequest = components['schemas']['RemoveMemberRequest'];
export type RenameVmRequest = components['schemas']['RenameVmRequest'];
export type RenameVolumeRequest = components['schemas']['RenameVolumeRequest'];
export type Rent = components['schemas']['Rent'];
export type RentHostRequest = components['schemas']['RentHostRequest'];
export type RentOffer = components['schemas']['RentOffer'];
export type Rental = components['schemas']['Rental'];
export type RentedHost = components['schemas']['RentedHost'];
export type Replica = components['schemas']['Replica'];
export type ResourceCapacity = components['schemas']['ResourceCapacity'];
export type ResourceForecast = components['schemas']['ResourceForecast'];
export type RestoreAsVolumes = components['schemas']['RestoreAsVolumes'];
export type RestoreBackupRequest = components['schemas']['RestoreBackupRequest'];
export type RestoreToNewVm = components['schemas']['RestoreToNewVm'];
export type ResumeOperationRequest = components['schemas']['ResumeOperationRequest'];
export type ResumeVmGroupRequest = components['schemas']['ResumeVmGroupRequest'];
export type Retention = components['schemas']['Retention'];
export type RetryOperationRequest = components['schemas']['RetryOperationRequest'];
export type ReturnHostRequest = components['schemas']['ReturnHostRequest'];
export type RevokeCredentialRequest = components['schemas']['RevokeCredentialRequest'];
export type RotateAuthorityRequest = components['schemas']['RotateAuthorityRequest'];
export type RoundTrip = components['schemas']['RoundTrip'];
export type RunGuestCommandRequest = components['schemas']['RunGuestCommandRequest'];
export type RunGuestCommandResponse = components['schemas']['RunGuestCommandResponse'];
export type RunStoreJobRequest = components['schemas']['RunStoreJobRequest'];
export type Sample = components['schemas']['Sample'];
export type Saving = components['schemas']['Saving'];
export type SavingsMonth = components['schemas']['SavingsMonth'];
export type ScaleVmGroupRequest = components['schemas']['ScaleVmGroupRequest'];
export type ScheduleHostRequest = components['schemas']['ScheduleHostRequest'];
export type ScheduleVmRequest = components['schemas']['ScheduleVmRequest'];
export type SearchHit = components['schemas']['SearchHit'];
export type SearchResponse = components['schemas']['SearchResponse'];
export type SendOrderRequest = components['schemas']['SendOrderRequest'];
export type SendPlanRequest = components['schemas']['SendPlanRequest'];
export type Series = components['schemas']['Series'];
export type Session = components['schemas']['Session'];
export type SessionCode = components['schemas']['SessionCode'];
export type SetAddressPoolRequest = components['schemas']['SetAddressPoolRequest'];
export type SetAlertRuleRequest = components['schemas']['SetAlertRuleRequest'];
export type SetBackupPolicyRequest = components['schemas']['SetBackupPolicyRequest'];
export type SetCommitmentRequest = components['schemas']['SetCommitmentRequest'];
export type SetCurrencyRequest = components['schemas']['SetCurrencyRequest'];
export type SetExtraPriceRequest = components['schemas']['SetExtraPriceRequest'];
export type SetHostPricesRequest = components['schemas']['SetHostPricesRequest'];
export type SetLocationRequest = components['schemas']['SetLocationRequest'];
export type SetMigrationPolicyRequest = components['schemas']['SetMigrationPolicyRequest'];
export type SetPowerPriceRequest = components['schemas']['SetPowerPriceRequest'];
export type SetPriceRequest = components['schemas']['SetPriceRequest'];
export type SetSettingRequest = components['schemas']['SetSettingRequest'];
export type SetSilenceRequest = components['schemas']['SetSilenceRequest'];
export type SetStandbyRequest = components['schemas']['SetStandbyRequest'];
export type SetTerritoryRequest = components['schemas']['SetTerritoryRequest'];
export type Setting = components['schemas']['Setting'];
export type ShutDownClusterRequest = components['schemas']['ShutDownClusterRequest'];
export type Silence = components['schemas']['Silence'];
export type SkippedVolume = components['schemas']['SkippedVolume'];
export type SleepHostRequest = components['schemas']['SleepHostRequest'];
export type Snapshot = components['schemas']['Snapshot'];
export type SnapshotOfVm = components['schemas']['SnapshotOfVm'];
export type SnapshotRequest = components['schemas']['SnapshotRequest'];
export type Standby = components['schemas']['Standby'];
export type StandbyCopy = components['schemas']['StandbyCopy'];
export type StandbyRun = components['schemas']['StandbyRun'];
export type StandbyRunVm = components['schemas']['StandbyRunVm'];
export type StandbySide = components['schemas']['StandbySide'];
export type StandbySpec = components['schemas']['StandbySpec'];
export type StartClusterRequest = components['schemas']['StartClusterRequest'];
export type StartMaintenanceRequest = components['schemas']['StartMaintenanceRequest'];
export type StartRecoveryRequest = components['schemas']['StartRecoveryRequest'];
export type StopVmRequest = components['schemas']['StopVmRequest'];
export type Store = components['schemas']['Store'];
export type StoreJobResult = components['schemas']['StoreJobResult'];
export type StoreSecret = components['schemas']['StoreSecret'];
export type SwitchOverStandbyRequest = components['schemas']['SwitchOverStandbyRequest'];
export type Tariff = components['schemas']['Tariff'];
export type Territory = components['schemas']['Territory'];
export type TestBackupRequest = components['schemas']['TestBackupRequest'];
export type TestReceiversRequest = components['schemas']['TestReceiversRequest'];
export type TestReceiversResponse = components['schemas']['TestReceiversResponse'];
export type Ticket = components['schemas']['Ticket'];
export type Token = components['schemas']['Token'];
export type TransferLeaderRequest = components['schemas']['TransferLeaderRequest'];
export type TransferLeaderResponse = components['schemas']['TransferLeaderResponse'];
export type TrustProviderRequest = components['schemas']['TrustProviderRequest'];
export type Tunnel = components['schemas']['Tunnel'];
export type UndeleteVmRequest = components['schemas']['UndeleteVmRequest'];
export type UndeleteVolumeRequest = components['schemas']['UndeleteVolumeRequest'];
export type UndoAdviceRequest = components['schemas']['UndoAdviceRequest'];
export type UnlockSecretsRequest = components['schemas']['UnlockSecretsRequest'];
export type UnreachablePeer = components['schemas']['UnreachablePeer'];
export type UpdateAddressRequest = components['schemas']['UpdateAddressRequest'];
export type UpdateFirewallRequest = components['schemas']['UpdateFirewallRequest'];
export type UpdateHostRequest = components['schemas']['UpdateHostRequest'];
export type UpdateIssuerRequest = components['schemas']['UpdateIssuerRequest'];
export type UpdateNetworkRequest = components['schemas']['UpdateNetworkRequest'];
export type UpdatePoolRequest = components['schemas']['UpdatePoolRequest'];
export type UpdateProjectRequest = components['schemas']['UpdateProjectRequest'];
export type UpdateProviderRequest = components['schemas']['UpdateProviderRequest'];
export type UpdateReceiverRequest = components['schemas']['UpdateReceiverRequest'];
export type UpdateReplicaRequest = components['schemas']['UpdateReplicaRequest'];
export type UpdateStoreRequest = components['schemas']['UpdateStoreRequest'];
export type UpdateVmGroupRequest = components['schemas']['UpdateVmGroupRequest'];
export type UpdateVmRequest = components['schemas']['UpdateVmRequest'];
export type UpdateVolumeRequest = components['schemas']['UpdateVolumeRequest'];
export type UploadImagePieceRequest = components['schemas']['UploadImagePieceRequest'];
export type UploadImagePieceResponse = components['schemas']['UploadImagePieceResponse'];
export type UploadImageRequest = components['schemas']['UploadImageRequest'];
export type Usage = components['schemas']['Usage'];
export type UsageHistory = components['schemas']['UsageHistory'];
export type UsagePart = components['schemas']['UsagePart'];
export type Use = components['schemas']['Use'];
export type Version = components['schemas']['Version'];
export type Vlan = components['schemas']['Vlan'];
export type Vm = components['schemas']['Vm'];
export type VmActionRequest = components['schemas']['VmActionRequest'];
export type VmCounts = components['schemas']['VmCounts'];
export type VmDefaults = components['schemas']['VmDefaults'];
export type VmGroup = components['schemas']['VmGroup'];
export type VmGroupActivity = components['schemas']['VmGroupActivity'];
export type VmGroupCounts = components['schemas']['VmGroupCounts'];
export type VmGroupExplanation = components['schemas']['VmGroupExplanation'];
export type VmGroupHistory = components['schemas']['VmGroupHistory'];
export type VmGroupReason = components['schemas']['VmGroupReason'];
export type VmGroupRollback = components['schemas']['VmGroupRollback'];
export type VmGroupSample = components['schemas']['VmGroupSample'];
export type VmGroupSpec = components['schemas']['VmGroupSpec'];
export type VmMembership = components['schemas']['VmMembership'];
export type VmOutcome = components['schemas']['VmOutcome'];
export type VmSchedule = components['schemas']['VmSchedule'];
export type VmSelection = components['schemas']['VmSelection'];
export type VmSpec = components['schemas']['VmSpec'];
export type VmUsage = components['schemas']['VmUsage'];
export type Volume = components['schemas']['Volume'];
export type WaitOperationRequest = components['schemas']['WaitOperationRequest'];
export type WakeHostRequest = components['schemas']['WakeHostRequest'];
export type WantedVm = components['schemas']['WantedVm'];
export type Warning = components['schemas']['Warning'];
export type WatchResponse = components['schemas']['WatchResponse'];
export type WindowsDefaults = components['schemas']['WindowsDefaults'];
export type WriteBlocksRequest = components['schemas']['WriteBlocksRequest'];
export type WriteBlocksResponse = components['schemas']['WriteBlocksResponse'];
export type WriteGuestFileRequest = components['schemas']['WriteGuestFileRequest'];
export type WriteGuestFileResponse = components['schemas']['WriteGuestFileResponse'];
export type Zone = components['schemas']['Zone'];
export type $defs = Record<string, never>;
export type operations = Record<string, never>;

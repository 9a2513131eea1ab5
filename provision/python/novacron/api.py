"""The messages and calls of the API. `make snapshots` writes this file; change the .proto files instead.

Messages have the API's JSON: 64-bit numbers are strings, bytes are Base64, and zeros are left out. A response
yields the zero when such a field is read with `[]`, or None if the type allows that.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, TypedDict, cast

from .rows import Rows

# The HTTP method and path of each call, whether it has a body, and whether it takes a request id.
METHODS: dict[str, tuple[str, str, bool, bool]] = {
    "CreateProject": ("POST", "/v1/projects", True, True),
    "GetProject": ("GET", "/v1/projects/{project}", False, False),
    "UpdateProject": ("PATCH", "/v1/projects/{project}", True, True),
    "ListProjects": ("GET", "/v1/projects", False, False),
    "DeleteProject": ("DELETE", "/v1/projects/{project}", False, True),
    "GetSetting": ("GET", "/v1/settings/{setting}", False, False),
    "ListSettings": ("GET", "/v1/settings", False, False),
    "SetSetting": ("PUT", "/v1/settings/{setting}", True, True),
    "CreateCredential": ("POST", "/v1/credentials", True, True),
    "CreateEmergencyCredential": ("POST", "/v1/credentials:emergency", True, False),
    "CheckCredential": ("GET", "/v1/credentials/{credential}:check", False, False),
    "GetCredential": ("GET", "/v1/credentials/{credential}", False, False),
    "ListCredentials": ("GET", "/v1/credentials", False, False),
    "RevokeCredential": ("POST", "/v1/credentials/{credential}:revoke", True, True),
    "CreateToken": ("POST", "/v1/tokens", True, True),
    "ListTokens": ("GET", "/v1/tokens", False, False),
    "RevokeToken": ("DELETE", "/v1/tokens/{token}", False, True),
    "ListAdvice": ("GET", "/v1/advice", False, False),
    "GetAdvice": ("GET", "/v1/advice/{advice}", False, False),
    "RefreshAdvice": ("POST", "/v1/advice:refresh", True, True),
    "ApplyAdvice": ("POST", "/v1/advice/{advice}:apply", True, True),
    "DismissAdvice": ("POST", "/v1/advice/{advice}:dismiss", True, True),
    "UndoAdvice": ("POST", "/v1/advice/{advice}:undo", True, True),
    "ExplainHost": ("GET", "/v1/hosts/{host}:explain", False, False),
    "ListSavings": ("GET", "/v1/savings", False, False),
    "SetCommitment": ("PUT", "/v1/commitments/{provider}/{region}/{family}", True, True),
    "GetCommitment": ("GET", "/v1/commitments/{provider}/{region}/{family}", False, False),
    "ListCommitments": ("GET", "/v1/commitments", False, False),
    "DeleteCommitment": ("DELETE", "/v1/commitments/{provider}/{region}/{family}", False, True),
    "ListAlerts": ("GET", "/v1/alerts", False, False),
    "AcknowledgeAlert": ("POST", "/v1/alerts/{rule}/{name}:acknowledge", True, True),
    "TestReceivers": ("POST", "/v1/receivers:test", True, False),
    "SetAlertRule": ("PUT", "/v1/alert-rules/{alert_rule}", True, True),
    "GetAlertRule": ("GET", "/v1/alert-rules/{alert_rule}", False, False),
    "ListAlertRules": ("GET", "/v1/alert-rules", False, False),
    "DeleteAlertRule": ("DELETE", "/v1/alert-rules/{alert_rule}", False, True),
    "SetSilence": ("PUT", "/v1/silences/{silence}", True, True),
    "GetSilence": ("GET", "/v1/silences/{silence}", False, False),
    "ListSilences": ("GET", "/v1/silences", False, False),
    "DeleteSilence": ("DELETE", "/v1/silences/{silence}", False, True),
    "ListAuditRecords": ("GET", "/v1/audit", False, False),
    "ListAuditHeads": ("GET", "/v1/audit/heads", False, False),
    "ReadAuditChain": ("GET", "/v1/audit/chains/{chain}", False, False),
    "CreateNetwork": ("POST", "/v1/projects/{project}/networks", True, True),
    "GetNetwork": ("GET", "/v1/projects/{project}/networks/{network}", False, False),
    "ListNetworks": ("GET", "/v1/projects/{project}/networks", False, False),
    "UpdateNetwork": ("PATCH", "/v1/projects/{project}/networks/{network}", True, True),
    "DeleteNetwork": ("DELETE", "/v1/projects/{project}/networks/{network}", False, True),
    "JoinNetworks": ("POST", "/v1/projects/{project}/networks/{network}:join", True, True),
    "LeaveNetwork": ("POST", "/v1/projects/{project}/networks/{network}:leave", True, True),
    "PreviewNatConversion": ("GET", "/v1/projects/{project}/natConversion", False, False),
    "ConvertNat": ("POST", "/v1/projects/{project}/natConversion", True, True),
    "ExplainConnection": ("GET", "/v1/projects/{project}/vms/{vm}:explainConnection", False, False),
    "CreateFirewall": ("POST", "/v1/projects/{project}/firewalls", True, True),
    "GetFirewall": ("GET", "/v1/projects/{project}/firewalls/{firewall}", False, False),
    "ListFirewalls": ("GET", "/v1/projects/{project}/firewalls", False, False),
    "UpdateFirewall": ("PATCH", "/v1/projects/{project}/firewalls/{firewall}", True, True),
    "DeleteFirewall": ("DELETE", "/v1/projects/{project}/firewalls/{firewall}", False, True),
    "CreateAddress": ("POST", "/v1/projects/{project}/addresses", True, True),
    "GetAddress": ("GET", "/v1/projects/{project}/addresses/{address}", False, False),
    "ListAddresses": ("GET", "/v1/projects/{project}/addresses", False, False),
    "UpdateAddress": ("PATCH", "/v1/projects/{project}/addresses/{address}", True, True),
    "DeleteAddress": ("DELETE", "/v1/projects/{project}/addresses/{address}", False, True),
    "SetAddressPool": ("PUT", "/v1/address-pools/{name}", True, True),
    "GetAddressPool": ("GET", "/v1/address-pools/{name}", False, False),
    "ListAddressPools": ("GET", "/v1/address-pools", False, False),
    "DeleteAddressPool": ("DELETE", "/v1/address-pools/{name}", False, True),
    "CreateVm": ("POST", "/v1/projects/{project}/vms", True, True),
    "GetAdoptableVm": ("GET", "/v1/hosts/{host}/foreign/{domain}", False, False),
    "AdoptVm": ("POST", "/v1/hosts/{host}/foreign/{domain}:adopt", True, True),
    "GetVm": ("GET", "/v1/projects/{project}/vms/{vm}", False, False),
    "ListVms": ("GET", "/v1/projects/{project}/vms", False, False),
    "UpdateVm": ("PATCH", "/v1/projects/{project}/vms/{vm}", True, True),
    "RenameVm": ("POST", "/v1/projects/{project}/vms/{name}:rename", True, True),
    "MoveVm": ("POST", "/v1/projects/{project}/vms/{vm}:move", True, True),
    "ScheduleVm": ("POST", "/v1/projects/{project}/vms/{vm}:schedule", True, True),
    "RebuildVm": ("POST", "/v1/projects/{project}/vms/{name}:rebuild", True, True),
    "GetVmDefaults": ("GET", "/v1/projects/{project}/vmDefaults", False, False),
    "StartVm": ("POST", "/v1/projects/{project}/vms/{vm}:start", True, True),
    "RescueVm": ("POST", "/v1/projects/{project}/vms/{vm}:rescue", True, True),
    "StopVm": ("POST", "/v1/projects/{project}/vms/{vm}:stop", True, True),
    "RebootVm": ("POST", "/v1/projects/{project}/vms/{vm}:reboot", True, True),
    "PauseVm": ("POST", "/v1/projects/{project}/vms/{vm}:pause", True, True),
    "SuspendVm": ("POST", "/v1/projects/{project}/vms/{vm}:suspend", True, True),
    "DiscardVmMemory": ("POST", "/v1/projects/{project}/vms/{vm}:discardMemory", True, True),
    "ResumeVm": ("POST", "/v1/projects/{project}/vms/{vm}:resume", True, True),
    "ActOnVms": ("POST", "/v1/projects/{project}/vms:act", True, True),
    "GetConsoleLog": ("GET", "/v1/projects/{project}/vms/{vm}:consoleLog", False, False),
    "GetPicture": ("GET", "/v1/projects/{project}/vms/{vm}:picture", False, False),
    "CreateTicket": ("POST", "/v1/projects/{project}/vms/{vm}:ticket", True, False),
    "GetVmUsage": ("GET", "/v1/projects/{project}/vms/{vm}:usage", False, False),
    "MigrateVm": ("POST", "/v1/projects/{project}/vms/{vm}:migrate", True, True),
    "MoveVmDisks": ("POST", "/v1/projects/{project}/vms/{vm}:moveDisks", True, True),
    "ExplainVm": ("GET", "/v1/projects/{project}/vms/{vm}:explain", False, False),
    "PlanVms": ("POST", "/v1/vms:plan", True, False),
    "DeleteVm": ("DELETE", "/v1/projects/{project}/vms/{vm}", False, True),
    "CreateBackup": ("POST", "/v1/projects/{project}/backups", True, True),
    "GetBackup": ("GET", "/v1/projects/{project}/backups/{backup}", False, False),
    "ListBackups": ("GET", "/v1/projects/{project}/backups", False, False),
    "ListBackupStatuses": ("GET", "/v1/projects/{project}/backup-statuses", False, False),
    "RestoreBackup": ("POST", "/v1/projects/{project}/backups/{backup}:restore", True, True),
    "TestBackup": ("POST", "/v1/projects/{project}/backups/{backup}:test", True, True),
    "ProtectBackup": ("POST", "/v1/projects/{project}/backups/{backup}:protect", True, True),
    "DeleteBackup": ("DELETE", "/v1/projects/{project}/backups/{backup}", False, True),
    "SetBackupPolicy": ("PUT", "/v1/backup-policies/{backup_policy}", True, True),
    "GetBackupPolicy": ("GET", "/v1/backup-policies/{backup_policy}", False, False),
    "ListBackupPolicies": ("GET", "/v1/backup-policies", False, False),
    "DeleteBackupPolicy": ("DELETE", "/v1/backup-policies/{backup_policy}", False, True),
    "GetCluster": ("GET", "/v1/cluster", False, False),
    "GetVersion": ("GET", "/v1/version", False, False),
    "RemoveNode": ("DELETE", "/v1/cluster/nodes/{node}", False, True),
    "MarkNodeFar": ("POST", "/v1/cluster/nodes/{node}:markFar", True, True),
    "MarkNodeNear": ("POST", "/v1/cluster/nodes/{node}:markNear", True, True),
    "TransferLeader": ("POST", "/v1/cluster:transferLeader", True, False),
    "Join": ("POST", "/v1/cluster:join", True, False),
    "ListCosts": ("GET", "/v1/costs", False, False),
    "ListHostPrices": ("GET", "/v1/prices/hosts", False, False),
    "SetHostPrices": ("POST", "/v1/prices/hosts", True, True),
    "SetPowerPrice": ("POST", "/v1/prices/power", True, True),
    "ComparePrices": ("GET", "/v1/prices:compare", False, False),
    "ListDeletedVms": ("GET", "/v1/projects/{project}/deleted-vms", False, False),
    "UndeleteVm": ("POST", "/v1/projects/{project}/deleted-vms/{deleted_vm}:undelete", True, True),
    "PurgeVm": ("DELETE", "/v1/projects/{project}/deleted-vms/{deleted_vm}", False, True),
    "GetHost": ("GET", "/v1/hosts/{host}", False, False),
    "ListHosts": ("GET", "/v1/hosts", False, False),
    "CordonHost": ("POST", "/v1/hosts/{host}:cordon", True, True),
    "DrainHost": ("POST", "/v1/hosts/{host}:drain", True, True),
    "SleepHost": ("POST", "/v1/hosts/{host}:sleep", True, True),
    "WakeHost": ("POST", "/v1/hosts/{host}:wake", True, True),
    "UncordonHost": ("POST", "/v1/hosts/{host}:uncordon", True, True),
    "PreviewDrain": ("GET", "/v1/hosts/{host}:previewDrain", False, False),
    "RestoreHost": ("POST", "/v1/hosts/{host}:restore", True, True),
    "LabelHost": ("POST", "/v1/hosts/{host}:label", True, True),
    "UpdateHost": ("PATCH", "/v1/hosts/{host}", True, True),
    "ConfirmHostDead": ("POST", "/v1/hosts/{host}:confirmDead", True, True),
    "ListForeignVms": ("GET", "/v1/hosts/{host}/foreign", False, False),
    "ExamineHost": ("GET", "/v1/hosts/{host}:examine", False, False),
    "ListHostDevices": ("GET", "/v1/hosts/{host}/devices", False, False),
    "MarkDeviceCleaned": ("POST", "/v1/hosts/{host}/devices:markCleaned", True, False),
    "ListOrphans": ("GET", "/v1/hosts/{host}/orphans", False, False),
    "DeleteOrphan": ("DELETE", "/v1/hosts/{host}/orphans/{orphan}", False, False),
    "RemoveHost": ("DELETE", "/v1/hosts/{host}", False, True),
    "CreateImage": ("POST", "/v1/images", True, True),
    "UploadImagePiece": ("POST", "/v1/image-files", True, False),
    "GetImage": ("GET", "/v1/images/{image}", False, False),
    "ListImages": ("GET", "/v1/images", False, False),
    "DeleteImage": ("DELETE", "/v1/images/{image}", False, True),
    "AcquireLock": ("POST", "/v1/projects/{project}/locks/{lock}:acquire", True, True),
    "RenewLock": ("POST", "/v1/projects/{project}/locks/{lock}:renew", True, True),
    "ReleaseLock": ("POST", "/v1/projects/{project}/locks/{lock}:release", True, True),
    "GetLock": ("GET", "/v1/projects/{project}/locks/{lock}", False, False),
    "ListLocks": ("GET", "/v1/projects/{project}/locks", False, False),
    "GetOperation": ("GET", "/v1/operations/{operation}", False, False),
    "ListOperations": ("GET", "/v1/operations", False, False),
    "WaitOperation": ("POST", "/v1/operations/{operation}:wait", True, False),
    "CancelOperation": ("POST", "/v1/operations/{operation}:cancel", True, True),
    "RetryOperation": ("POST", "/v1/operations/{operation}:retry", True, True),
    "ResumeOperation": ("POST", "/v1/operations/{operation}:resume", True, True),
    "AbandonOperation": ("POST", "/v1/operations/{operation}:abandon", True, True),
    "ProbeHosts": ("POST", "/v1/operations:probe", True, True),
    "ListQueues": ("GET", "/v1/queues", False, False),
    "ListEvents": ("GET", "/v1/events", False, False),
    "GetVmForecast": ("GET", "/v1/projects/{project}/vms/{vm}/forecast", False, False),
    "GetHostForecast": ("GET", "/v1/hosts/{host}/forecast", False, False),
    "GetCapacityForecast": ("GET", "/v1/capacity", False, False),
    "CheckGuestAccess": ("GET", "/v1/projects/{project}/vms/{vm}:checkAccess", False, False),
    "RunGuestCommand": ("POST", "/v1/projects/{project}/vms/{vm}:run", True, False),
    "ReadGuestFile": ("POST", "/v1/projects/{project}/vms/{vm}:readFile", True, False),
    "WriteGuestFile": ("POST", "/v1/projects/{project}/vms/{vm}:writeFile", True, False),
    "CreateIssuer": ("POST", "/v1/issuers", True, True),
    "GetIssuer": ("GET", "/v1/issuers/{issuer}", False, False),
    "ListIssuers": ("GET", "/v1/issuers", False, False),
    "UpdateIssuer": ("PATCH", "/v1/issuers/{issuer}", True, True),
    "DeleteIssuer": ("DELETE", "/v1/issuers/{issuer}", False, True),
    "AddMember": ("POST", "/v1/members", True, True),
    "GetMember": ("GET", "/v1/members:get", False, False),
    "ListMembers": ("GET", "/v1/members", False, False),
    "RemoveMember": ("POST", "/v1/members:remove", True, True),
    "SetMigrationPolicy": ("PUT", "/v1/migration-policies/{migration_policy}", True, True),
    "GetMigrationPolicy": ("GET", "/v1/migration-policies/{migration_policy}", False, False),
    "ListMigrationPolicies": ("GET", "/v1/migration-policies", False, False),
    "DeleteMigrationPolicy": ("DELETE", "/v1/migration-policies/{migration_policy}", False, True),
    "GetVmMetrics": ("GET", "/v1/projects/{project}/vms/{vm}/metrics", False, False),
    "GetHostMetrics": ("GET", "/v1/hosts/{host}/metrics", False, False),
    "GetUsageHistory": ("GET", "/v1/usage", False, False),
    "ListVmUse": ("GET", "/v1/use/vms", False, False),
    "ListHostUse": ("GET", "/v1/use/hosts", False, False),
    "ListOrphanedDisks": ("GET", "/v1/orphaned-disks", False, False),
    "AdoptOrphanedDisk": ("POST", "/v1/hosts/{host}/orphaned-disks/{orphan}:adopt", True, True),
    "DeleteOrphanedDisk": ("DELETE", "/v1/hosts/{host}/orphaned-disks/{orphan}", False, False),
    "GetTerritory": ("GET", "/v1/territories/{territory}", False, False),
    "ListTerritories": ("GET", "/v1/territories", False, False),
    "SetTerritory": ("POST", "/v1/territories/{territory}", True, True),
    "DeleteTerritory": ("DELETE", "/v1/territories/{territory}", False, True),
    "GetLocation": ("GET", "/v1/locations/{location}", False, False),
    "ListLocations": ("GET", "/v1/locations", False, False),
    "SetLocation": ("POST", "/v1/locations/{location}", True, True),
    "DeleteLocation": ("DELETE", "/v1/locations/{location}", False, True),
    "PlanChanges": ("POST", "/v1/changes:plan", True, False),
    "CreatePool": ("POST", "/v1/pools", True, True),
    "UpdatePool": ("PATCH", "/v1/pools/{pool}", True, True),
    "DeletePool": ("DELETE", "/v1/pools/{pool}", False, True),
    "GetPool": ("GET", "/v1/pools/{pool}", False, False),
    "ListPools": ("GET", "/v1/pools", False, False),
    "CreateProvider": ("POST", "/v1/providers", True, True),
    "GetProvider": ("GET", "/v1/providers/{provider}", False, False),
    "ListProviders": ("GET", "/v1/providers", False, False),
    "UpdateProvider": ("PATCH", "/v1/providers/{provider}", True, True),
    "GetMappedImage": ("GET", "/v1/providers/{provider}/images/{region}/{image}", False, False),
    "MapImage": ("POST", "/v1/providers/{provider}:mapImage", True, True),
    "AdjustPrices": ("POST", "/v1/providers/{provider}:adjustPrices", True, True),
    "SetPrice": ("POST", "/v1/providers/{provider}:setPrice", True, True),
    "SetExtraPrice": ("POST", "/v1/providers/{provider}:setExtraPrice", True, True),
    "GetCurrency": ("GET", "/v1/currency", False, False),
    "SetCurrency": ("POST", "/v1/currency", True, True),
    "ConfirmProvider": ("POST", "/v1/providers/{provider}:confirm", True, True),
    "DeleteProvider": ("DELETE", "/v1/providers/{provider}", False, True),
    "UploadImage": ("POST", "/v1/providers/{provider}:uploadImage", True, False),
    "ListOffers": ("GET", "/v1/providers/{provider}/offers", False, False),
    "CreateReceiver": ("POST", "/v1/receivers", True, True),
    "GetReceiver": ("GET", "/v1/receivers/{receiver}", False, False),
    "ListReceivers": ("GET", "/v1/receivers", False, False),
    "UpdateReceiver": ("PATCH", "/v1/receivers/{receiver}", True, True),
    "DeleteReceiver": ("DELETE", "/v1/receivers/{receiver}", False, True),
    "GetRecovery": ("GET", "/v1/recoveries/{number}", False, False),
    "ListRecoveries": ("GET", "/v1/recoveries", False, False),
    "PlanRecovery": ("POST", "/v1/recoveries:plan", True, False),
    "StartRecovery": ("POST", "/v1/recoveries", True, True),
    "CancelRecovery": ("POST", "/v1/recoveries/{number}:cancel", True, True),
    "EstimateMigration": ("POST", "/v1/projects/{project}/vms/{vm}:estimateMigration", True, False),
    "GetMigrationScript": ("POST", "/v1/projects/{project}/vms/{vm}:migrationScript", True, False),
    "ActivateVm": ("POST", "/v1/projects/{project}/vms/{vm}:activate", True, True),
    "SendOrder": ("POST", "/v1/projects/{project}/incoming-vms/{vm}:order", True, True),
    "GetIncomingVm": ("GET", "/v1/projects/{project}/incoming-vms/{vm}", False, False),
    "CheckTerms": ("POST", "/v1/projects/{project}/incoming-vms:checkTerms", True, False),
    "WriteBlocks": ("POST", "/v1/projects/{project}/incoming-vms/{vm}:write", True, False),
    "GetRentedHost": ("GET", "/v1/rented-hosts/{host}", False, False),
    "ListRentedHosts": ("GET", "/v1/rented-hosts", False, False),
    "RentHost": ("POST", "/v1/rented-hosts", True, True),
    "ReturnHost": ("POST", "/v1/rented-hosts/{host}:return", True, True),
    "KeepHost": ("POST", "/v1/rented-hosts/{host}:keep", True, True),
    "TrustProvider": ("POST", "/v1/providers/{provider}:trust", True, True),
    "GetReplica": ("GET", "/v1/projects/{project}/vms/{vm}/replica", False, False),
    "ListReplicas": ("GET", "/v1/projects/{project}/replicas", False, False),
    "UpdateReplica": ("POST", "/v1/projects/{project}/vms/{vm}/replica:update", True, True),
    "AcceptReplica": ("POST", "/v1/projects/{project}/vms/{vm}/replica:accept", True, True),
    "Search": ("GET", "/v1/search", False, False),
    "GetDataKey": ("GET", "/v1/data-key", False, False),
    "CreateDataKey": ("POST", "/v1/data-key", True, True),
    "UnlockSecrets": ("POST", "/v1/data-key:unlock", True, True),
    "CreateSession": ("POST", "/v1/session", True, False),
    "AcceptInvitation": ("POST", "/v1/session:accept", True, False),
    "GetSession": ("GET", "/v1/session", False, False),
    "DeleteSession": ("DELETE", "/v1/session", False, False),
    "CreateSessionCode": ("POST", "/v1/session:code", True, False),
    "ListSignIns": ("GET", "/v1/session/issuers", False, False),
    "BeginSignIn": ("POST", "/v1/session:begin", True, False),
    "FinishSignIn": ("POST", "/v1/session:finish", True, False),
    "BeginDeviceSignIn": ("POST", "/v1/session:beginDevice", True, False),
    "FinishDeviceSignIn": ("POST", "/v1/session:finishDevice", True, False),
    "CreateSnapshot": ("POST", "/v1/projects/{project}/vms/{vm}/snapshots", True, True),
    "GetSnapshot": ("GET", "/v1/projects/{project}/vms/{vm}/snapshots/{snapshot}", False, False),
    "ReadSnapshot": ("GET", "/v1/projects/{project}/vms/{vm}/snapshots/{snapshot}:read", False, False),
    "ListSnapshots": ("GET", "/v1/projects/{project}/vms/{vm}/snapshots", False, False),
    "DeleteSnapshot": ("DELETE", "/v1/projects/{project}/vms/{vm}/snapshots/{snapshot}", False, True),
    "RollBackVm": ("POST", "/v1/projects/{project}/vms/{vm}/snapshots/{snapshot}:rollBack", True, True),
    "SetStandby": ("PUT", "/v1/projects/{project}/standby", True, True),
    "GetStandby": ("GET", "/v1/projects/{project}/standby", False, False),
    "ListStandbys": ("GET", "/v1/standbys", False, False),
    "DeleteStandby": ("DELETE", "/v1/projects/{project}/standby", False, True),
    "RehearseStandby": ("POST", "/v1/projects/{project}/standby:rehearse", True, True),
    "FailOverStandby": ("POST", "/v1/projects/{project}/standby:failOver", True, True),
    "SwitchOverStandby": ("POST", "/v1/projects/{project}/standby:switchOver", True, True),
    "CancelStandby": ("POST", "/v1/projects/{project}/standby:cancel", True, True),
    "ConfirmStandby": ("POST", "/v1/projects/{project}/standby:confirm", True, True),
    "SendPlan": ("POST", "/v1/projects/{project}/standby:sendPlan", True, True),
    "CreateStore": ("POST", "/v1/stores", True, True),
    "GetStore": ("GET", "/v1/stores/{store}", False, False),
    "ListStores": ("GET", "/v1/stores", False, False),
    "UpdateStore": ("PATCH", "/v1/stores/{store}", True, True),
    "ConfirmStore": ("POST", "/v1/stores/{store}:confirm", True, True),
    "AcceptStoreLoss": ("POST", "/v1/stores/{store}:accept-loss", True, True),
    "AssignStoreBackups": ("POST", "/v1/stores/{store}:assign", True, True),
    "RunStoreJob": ("POST", "/v1/stores/{store}:run", True, True),
    "DeleteStore": ("DELETE", "/v1/stores/{store}", False, True),
    "PlanMaintenance": ("POST", "/v1/maintenance:plan", True, False),
    "StartMaintenance": ("POST", "/v1/maintenance", True, True),
    "GetMaintenance": ("GET", "/v1/maintenance", False, False),
    "GetAuthority": ("GET", "/v1/authority", False, False),
    "RotateAuthority": ("POST", "/v1/authority:rotate", True, True),
    "ConfirmAuthority": ("POST", "/v1/authority:confirm", True, True),
    "ShutDownCluster": ("POST", "/v1/cluster:shutDown", True, True),
    "StartCluster": ("POST", "/v1/cluster:start", True, True),
    "CreateVmGroup": ("POST", "/v1/projects/{project}/vm-groups", True, True),
    "GetVmGroup": ("GET", "/v1/projects/{project}/vm-groups/{vm_group}", False, False),
    "ListVmGroups": ("GET", "/v1/projects/{project}/vm-groups", False, False),
    "UpdateVmGroup": ("PATCH", "/v1/projects/{project}/vm-groups/{vm_group}", True, True),
    "PlanVmGroup": ("POST", "/v1/projects/{project}/vm-groups:plan", True, False),
    "ScaleVmGroup": ("POST", "/v1/projects/{project}/vm-groups/{vm_group}:scale", True, True),
    "PauseVmGroup": ("POST", "/v1/projects/{project}/vm-groups/{vm_group}:pause", True, True),
    "ResumeVmGroup": ("POST", "/v1/projects/{project}/vm-groups/{vm_group}:resume", True, True),
    "ProtectVm": ("POST", "/v1/projects/{project}/vms/{vm}:protect", True, True),
    "PostVmGroupLoad": ("POST", "/v1/projects/{project}/vm-groups/{vm_group}:load", True, False),
    "ExplainVmGroup": ("GET", "/v1/projects/{project}/vm-groups/{vm_group}:explain", False, False),
    "GetVmGroupHistory": ("GET", "/v1/projects/{project}/vm-groups/{vm_group}/history", False, False),
    "DeleteVmGroup": ("DELETE", "/v1/projects/{project}/vm-groups/{vm_group}", False, True),
    "CreateVolume": ("POST", "/v1/projects/{project}/volumes", True, True),
    "GetVolume": ("GET", "/v1/projects/{project}/volumes/{volume}", False, False),
    "ListVolumes": ("GET", "/v1/projects/{project}/volumes", False, False),
    "UpdateVolume": ("PATCH", "/v1/projects/{project}/volumes/{volume}", True, True),
    "RenameVolume": ("POST", "/v1/projects/{project}/volumes/{volume}:rename", True, True),
    "DeleteVolume": ("DELETE", "/v1/projects/{project}/volumes/{volume}", False, True),
    "ListDeletedVolumes": ("GET", "/v1/projects/{project}/deleted-volumes", False, False),
    "UndeleteVolume": ("POST", "/v1/projects/{project}/deleted-volumes/{volume}:undelete", True, True),
    "PurgeVolume": ("DELETE", "/v1/projects/{project}/deleted-volumes/{volume}", False, True),
    "AttachVolume": ("POST", "/v1/projects/{project}/volumes/{volume}:attach", True, True),
    "DetachVolume": ("POST", "/v1/projects/{project}/volumes/{volume}:detach", True, True),
    "MoveVolume": ("POST", "/v1/projects/{project}/volumes/{volume}:move", True, True),
}


class AcceptInvitationResponse(TypedDict, total=False):
    bearer: str
    accessFile: str
    session: Session | None


class AcquireLockResponse(TypedDict, total=False):
    held: bool
    fence: int | str
    ttlMs: int | str
    outcome: Outcome | None


class Activity(TypedDict, total=False):
    kind: str
    operation: str
    step: str
    message: str
    problems: list[str]


class Address(TypedDict, total=False):
    project: str
    name: str
    pool: str
    ip: str
    vm: str
    etag: int | str
    vmId: str


class AddressPool(TypedDict, total=False):
    name: str
    first: str
    last: str
    quotas: dict[str, int]
    used: int


class AdoptableVm(TypedDict, total=False):
    uuid: str
    name: str
    phase: str
    spec: VmSpec | None
    macs: list[str]
    disks: list[str]
    lost: list[str]
    obstacles: list[str]


class Advice(TypedDict, total=False):
    id: int | str
    project: str
    vm: str
    host: str
    kind: str
    change: str
    savesMicrosPerMonth: int | str
    oneTimeMicros: int | str
    disruption: str
    moves: list[AdviceMove]
    reason: str
    runnerUp: str
    status: str
    message: str
    outOfDate: bool
    automatic: bool
    changedAt: str
    quietHour: int | None
    operations: list[str]
    currency: str
    before: AdviceSize | None
    after: AdviceSize | None
    command: str


class AdviceMove(TypedDict, total=False):
    project: str
    vm: str
    to: str


class AdvicePolicy(TypedDict, total=False):
    mode: str
    window: str
    timeZone: str
    dailyPercent: int
    paused: bool
    metered: bool


class AdviceSize(TypedDict, total=False):
    vcpus: int
    memoryMib: int
    machine: str


class Alert(TypedDict, total=False):
    rule: str
    of: str
    name: str
    project: str
    state: str
    severity: str
    value: int | str | None
    summary: str
    beganAt: str
    firedAt: str
    resolvedAt: str
    acknowledgedBy: str
    told: str
    notice: str
    silence: str
    etag: int | str
    id: str


class AlertRule(TypedDict, total=False):
    name: str
    signal: str
    test: str
    value: int | str
    withinMs: int | str
    forMs: int | str
    project: str
    labels: dict[str, str]
    severity: str
    summary: str
    etag: int | str


class Amounts(TypedDict, total=False):
    cpuMillicores: int | str
    memoryMib: int | str
    diskMib: int | str


class AuditChange(TypedDict, total=False):
    action: str
    kind: str
    project: str
    name: str
    id: str
    fields: list[AuditField]


class AuditField(TypedDict, total=False):
    name: str
    old: str
    new: str


class AuditHead(TypedDict, total=False):
    chain: str
    number: int | str
    hash: str
    node: str
    ended: bool
    missing: int | str


class AuditRecord(TypedDict, total=False):
    chain: str
    number: int | str
    at: str
    revision: int | str
    credential: str
    credentialId: str
    person: str
    address: str
    call: str
    project: str
    object: str
    objectId: str
    detail: str
    result: str
    repeats: int
    requestedId: str
    changes: list[AuditChange]


class Authority(TypedDict, total=False):
    certificate: str
    nextCertificate: str
    operation: str
    step: str
    awaitedNodes: list[str]
    uninformedCredentials: list[str]
    finishAt: str
    secrets: list[str]
    compromised: bool
    awaitsDataKey: bool
    revokedCredentials: list[str]
    exposed: list[str]
    callerIsInitial: bool


class Backup(TypedDict, total=False):
    id: str
    project: str
    vm: str
    vmId: str
    vmExists: bool
    state: str
    failure: str
    operation: str
    policy: str
    takenAt: str
    frozen: bool
    copies: list[BackupCopy]
    disks: list[BackupDisk]
    sizeMib: int | str
    addedBytes: int | str
    protected: bool
    test: BootTest | None
    spec: VmSpec | None
    etag: int | str
    readBytes: int | str
    foreign: bool
    message: str
    hidden: list[str]


class BackupCopy(TypedDict, total=False):
    store: str
    state: str


class BackupDisk(TypedDict, total=False):
    name: str
    sizeMib: int
    path: str


class BackupPolicy(TypedDict, total=False):
    name: str
    project: str
    labels: dict[str, str]
    store: str
    copyTo: str
    everySeconds: int
    hours: str
    timeZone: str
    keep: Retention | None
    skipDisks: list[str]
    bandwidthMibPerSecond: int
    mustFreeze: bool
    maxAgeSeconds: int
    testEverySeconds: int
    testConsoleText: str
    testTimeoutSeconds: int
    vms: int | str
    etag: int | str
    replica: bool
    paused: bool
    keepDeletedSeconds: int
    effectiveMaxAgeSeconds: int


class BackupStatus(TypedDict, total=False):
    project: str
    vm: str
    state: str
    message: str
    policy: str
    newestBackup: str
    newestAt: str
    testedAt: str
    days: list[str]
    frozen: bool


class BeginDeviceSignInResponse(TypedDict, total=False):
    url: str
    userCode: str
    completeUrl: str
    intervalSeconds: int
    expiresInSeconds: int
    ticket: str


class BeginSignInResponse(TypedDict, total=False):
    url: str


class BlockExtent(TypedDict, total=False):
    offset: int | str
    length: int
    zero: bool


class BootTest(TypedDict, total=False):
    result: str
    message: str
    begunAt: str
    vm: str


class Budget(TypedDict, total=False):
    project: str
    provider: str
    budgetMicros: int | str | None
    month: str
    endsAt: str
    spentMicros: int | str
    takenMicros: int | str
    takenNextMonthMicros: int | str
    currency: str


class BudgetChange(TypedDict, total=False):
    budgetMicros: int | str | None


class CapacityForecast(TypedDict, total=False):
    resources: list[ResourceCapacity]
    at: int | str
    historyDays: int
    availableAt: int | str
    hosts: int
    reserveHosts: int
    likeHost: str
    unplaceableVms: int
    silent: list[str]


class Change(TypedDict, total=False):
    kind: str
    object: str
    deleted: bool
    vm: Vm | None
    operation: Operation | None
    host: Host | None
    image: Image | None
    lock: Lock | None
    alert: Alert | None
    name: str
    project: str
    verb: str
    by: str
    key: str
    vmBefore: Vm | None
    hostBefore: Host | None


class CheckCredentialResponse(TypedDict, total=False):
    allowed: bool
    reason: str


class CheckGuestAccessResponse(TypedDict, total=False):
    pass


class CheckTermsResponse(TypedDict, total=False):
    vms: dict[str, IncomingVm]


class CloudOptions(TypedDict, total=False):
    rent: Rent | None
    image: str
    via: str
    test: bool
    at: str
    check: str
    timeoutSeconds: int
    keepNic: bool | None


class Cluster(TypedDict, total=False):
    id: str
    name: str
    revision: int | str
    chain: str
    leader: str
    term: int | str
    nodes: list[Node]
    losable: int
    hostsReady: int
    hosts: int
    vms: int
    openOperations: int
    answeredBy: str
    protocolVersion: int
    guardedHosts: list[GuardedHost]
    fromLeader: bool
    receiverFailures: dict[str, str]
    hostsAsleep: int
    zones: int
    zonesReady: int
    authorities: list[str]
    activities: list[Activity]
    capacity: ClusterCapacity | None


class ClusterBackup(TypedDict, total=False):
    id: str
    takenAt: str
    state: str
    foreign: bool


class ClusterCapacity(TypedDict, total=False):
    physical: Amounts | None
    bookable: Amounts | None
    allocated: Amounts | None
    closedHosts: int
    reserveHosts: int


class Commitment(TypedDict, total=False):
    provider: str
    region: str
    family: str
    vcpus: int
    usedVcpus: int
    until: str
    name: str


class ComparePricesResponse(TypedDict, total=False):
    quotes: list[Quote]
    omitted: list[str]
    currency: str


class ConnectionCheck(TypedDict, total=False):
    subject: str
    answer: str
    reason: str


class ConnectionExplanation(TypedDict, total=False):
    answer: str
    sentence: str
    checks: list[ConnectionCheck]
    source: str
    destination: str


class ConsoleLog(TypedDict, total=False):
    text: str
    nextOffset: int | str


class ConvertedVm(TypedDict, total=False):
    vm: str
    effect: str
    reason: str
    addresses: list[str]
    hasNetworkConfig: bool


class CopyProgress(TypedDict, total=False):
    totalBytes: int | str
    remainingBytes: int | str
    dirtyBytesPerSecond: int | str
    rounds: int
    expectedDowntimeMs: int
    allowedDowntimeMs: int


class CorrectedPrice(TypedDict, total=False):
    region: str
    machine: str
    priceMicrosPerHour: int | str


class Cost(TypedDict, total=False):
    project: str
    deleted: bool
    unused: bool
    provider: str
    region: str
    labelKey: str
    labelValue: str
    vm: str
    ownMicros: int | str
    rentedMicros: int | str
    totalMicros: int | str
    expectedMicros: int | str
    microsPerHour: int | str
    budget: Budget | None
    dayMicros: list[int | str]
    expectedDayMicros: list[int | str]


class CreateCredentialResponse(TypedDict, total=False):
    outcome: Outcome | None
    bearer: str
    link: str


class CreateDataKeyResponse(TypedDict, total=False):
    outcome: Outcome | None
    recoveryKey: str


class CreateNetworkRequest(TypedDict, total=False):
    mutation: Mutation | None
    project: str
    name: str
    private: bool
    prefix: str
    ipv6: str
    routed: list[str]
    vlan: Vlan | None


class CreateTokenResponse(TypedDict, total=False):
    outcome: Outcome | None
    token: str


class Credential(TypedDict, total=False):
    id: str
    name: str
    role: str
    expiresAt: str
    revoked: bool
    project: str
    issuer: str
    subject: str
    emergency: str
    only: str
    labels: dict[str, str]
    invitedUntil: str


class Currency(TypedDict, total=False):
    code: str
    dollarMicros: int | str
    ratedAt: str


class DataKey(TypedDict, total=False):
    status: str
    version: int
    createdAt: str
    secrets: int
    discarded: list[str]


class DeleteOrphanResponse(TypedDict, total=False):
    pass


class DeleteOrphanedDiskResponse(TypedDict, total=False):
    pass


class DeleteSessionResponse(TypedDict, total=False):
    pass


class DeletedVm(TypedDict, total=False):
    id: str
    project: str
    name: str
    deletedAt: str
    expiresInSeconds: int | str
    sizeMib: int | str
    snapshots: int
    onHold: bool
    misplacement: str
    foundRunning: bool


class DeletedVolume(TypedDict, total=False):
    id: str
    project: str
    name: str
    deletedAt: str
    expiresInSeconds: int | str
    sizeMib: int
    pool: str
    onHold: bool


class DeviceQuota(TypedDict, total=False):
    kinds: dict[str, int]


class Disk(TypedDict, total=False):
    sizeMib: int


class DiskLimits(TypedDict, total=False):
    iops: int
    bandwidthMibPerSecond: int


class DrainRow(TypedDict, total=False):
    project: str
    vm: str
    fate: str
    host: str
    reason: str


class Event(TypedDict, total=False):
    revision: int | str
    at: str
    author: str
    changes: list[Change]


class ExamineHostResponse(TypedDict, total=False):
    findings: list[Finding]


class ExplainVmResponse(TypedDict, total=False):
    message: str
    hosts: list[HostVerdict]
    budgets: list[Budget]


class Far(TypedDict, total=False):
    projects: list[str]
    replicas: bool
    ports: bool
    stores: list[str]


class FieldChange(TypedDict, total=False):
    field: str
    old: str
    new: str


class FieldViolation(TypedDict, total=False):
    field: str
    description: str


class Finding(TypedDict, total=False):
    check: str
    verdict: str
    found: str
    remedy: str


class FinishDeviceSignInResponse(TypedDict, total=False):
    status: str
    bearer: str
    session: Session | None


class Firewall(TypedDict, total=False):
    project: str
    name: str
    spec: FirewallSpec
    protectedVms: VmSelection | None
    sourceVms: VmSelection | None
    unprotectedVms: VmSelection | None
    etag: int | str


FirewallSpec = TypedDict("FirewallSpec", {"to": "dict[str, str]", "from": "LabelSelector | None", "fromPrefixes": "list[str]", "ports": "list[str]"}, total=False)


Forecast = TypedDict("Forecast", {"stepSeconds": "int", "from": "int | str", "resources": "list[ResourceForecast]", "quietHour": "int | str", "unavailable": "str", "availableAt": "int | str", "silent": "list[str]"}, total=False)


class ForecastHorizon(TypedDict, total=False):
    hours: int
    expected: float
    high: float


class ForecastPoint(TypedDict, total=False):
    at: int | str
    low: float
    expected: float
    high: float


class ForeignVm(TypedDict, total=False):
    name: str
    uuid: str
    running: bool
    machine: str
    priceMicrosPerHour: int | str
    cluster: str


class Freshness(TypedDict, total=False):
    minRevision: int | str
    maxAgeMs: int
    stale: bool


class GuardedHost(TypedDict, total=False):
    host: str
    endsInMs: int | str


class Host(TypedDict, total=False):
    id: str
    name: str
    node: str
    driver: str
    status: str
    cpuMillicores: int | str
    memoryMib: int | str
    diskMib: int | str
    usedCpuMillicores: int | str
    usedMemoryMib: int | str
    usedDiskMib: int | str
    vms: int
    foreign: int
    etag: int | str
    schedule: str
    fencing: str
    ended: str
    labels: dict[str, str]
    pools: list[str]
    awayMs: int | str
    cpu: str
    cpuModels: list[str]
    capabilities: list[str]
    freeDiskMib: int | str | None
    description: str
    bridges: list[str]
    bridgesKnown: bool
    link: HostLink | None
    networkProblem: str
    unreachablePeers: list[UnreachablePeer]
    power: str
    powerReason: str
    powerFailure: str
    sleepRefusal: str
    hasOffProgram: bool
    devices: dict[str, int]
    usedDevices: dict[str, int]
    machineTypes: list[str]
    lowersBaseline: list[str]
    far: bool
    physicalCpuMillicores: int | str
    physicalMemoryMib: int | str
    problems: list[str]


class HostDevice(TypedDict, total=False):
    address: str
    id: str
    description: str
    bus: str
    kind: str
    functions: list[str]
    problem: str
    vm: str
    usedBy: str


class HostExplanation(TypedDict, total=False):
    host: str
    summary: str
    cpus: float
    demandCpus: float
    vms: list[VmOutcome]
    notes: list[str]


class HostLink(TypedDict, total=False):
    key: str
    endpoint: str
    mtu: int


class HostPrice(TypedDict, total=False):
    host: str
    priced: bool
    purchaseMicros: int | str
    years: int
    boughtAt: str
    watts: int
    monthlyMicros: int | str
    microsPerHour: int | str
    powerMicrosPerHour: int | str
    exampleMicrosPerHour: int | str


class HostVerdict(TypedDict, total=False):
    host: str
    here: bool
    fits: bool
    reasons: list[str]
    freePpm: int
    rental: Rental | None
    costMicrosPerHour: int | str | None
    country: str
    latencyMs: dict[str, int]
    bookableCpuMillicores: int | str
    freeCpuMillicores: int | str
    bookableMemoryMib: int | str
    freeMemoryMib: int | str


class Image(TypedDict, total=False):
    id: str
    name: str
    files: list[ImageFile]
    origin: str
    vms: int
    etag: int | str
    holders: list[str]
    diskMib: int
    project: str
    os: str
    retired: bool


class ImageFile(TypedDict, total=False):
    part: str
    sha256: str
    sizeBytes: int | str


class IncomingVm(TypedDict, total=False):
    term: int | str
    phase: str
    idle: bool
    message: str
    snapshots: list[str]
    receiving: str
    fence: int | str
    activeIn: str
    advancing: bool
    importing: bool


class Issuer(TypedDict, total=False):
    name: str
    url: str
    clientId: str
    hasClientSecret: bool
    groupsClaim: str
    scopes: str
    etag: int | str


class JoinResponse(TypedDict, total=False):
    nodeId: int | str
    clusterId: str
    clusterName: str
    certificate: str
    authority: str
    authorityKey: str
    nextAuthority: str
    nextAuthorityKey: str


class JoiningHost(TypedDict, total=False):
    id: str
    name: str


class LabelSelector(TypedDict, total=False):
    labels: dict[str, str]


class ListAddressPoolsResponse(TypedDict, total=False):
    pools: list[AddressPool]
    nextPageToken: str
    revision: int | str


class ListAddressesResponse(TypedDict, total=False):
    addresses: list[Address]
    nextPageToken: str
    revision: int | str


class ListAdviceResponse(TypedDict, total=False):
    advice: list[Advice]
    nextPageToken: str
    revision: int | str
    changes: int
    savesMicrosPerMonth: int | str
    boundMicrosPerMonth: int | str | None
    calculatedAt: str
    refreshing: bool
    currency: str
    notes: list[str]


class ListAlertRulesResponse(TypedDict, total=False):
    alertRules: list[AlertRule]
    nextPageToken: str
    revision: int | str


class ListAlertsResponse(TypedDict, total=False):
    alerts: list[Alert]
    nextPageToken: str
    revision: int | str


class ListAuditHeadsResponse(TypedDict, total=False):
    heads: list[AuditHead]


class ListAuditRecordsResponse(TypedDict, total=False):
    records: list[AuditRecord]
    silentNodes: list[str]
    incompleteChains: list[str]


class ListBackupPoliciesResponse(TypedDict, total=False):
    backupPolicies: list[BackupPolicy]
    nextPageToken: str
    revision: int | str


class ListBackupStatusesResponse(TypedDict, total=False):
    statuses: list[BackupStatus]
    nextPageToken: str
    revision: int | str
    counts: dict[str, int | str]


class ListBackupsResponse(TypedDict, total=False):
    backups: list[Backup]
    nextPageToken: str
    revision: int | str


class ListCommitmentsResponse(TypedDict, total=False):
    commitments: list[Commitment]
    nextPageToken: str
    revision: int | str


class ListCostsResponse(TypedDict, total=False):
    costs: list[Cost]
    month: str
    months: list[str]
    currency: str
    asOf: str
    totalMicros: int | str
    expectedMicros: int | str
    unpricedHosts: int
    revision: int | str
    cluster: str


class ListCredentialsResponse(TypedDict, total=False):
    credentials: list[Credential]
    nextPageToken: str
    revision: int | str


class ListDeletedVmsResponse(TypedDict, total=False):
    deletedVms: list[DeletedVm]
    nextPageToken: str
    revision: int | str


class ListDeletedVolumesResponse(TypedDict, total=False):
    deletedVolumes: list[DeletedVolume]
    nextPageToken: str
    revision: int | str


class ListEventsResponse(TypedDict, total=False):
    events: list[Event]
    revision: int | str
    keptSince: str


class ListFirewallsResponse(TypedDict, total=False):
    firewalls: list[Firewall]
    nextPageToken: str
    revision: int | str


class ListForeignVmsResponse(TypedDict, total=False):
    vms: list[ForeignVm]


class ListHostDevicesResponse(TypedDict, total=False):
    devices: list[HostDevice]


class ListHostPricesResponse(TypedDict, total=False):
    hosts: list[HostPrice]
    powerMicrosPerKwh: int | str
    currency: str


class ListHostsResponse(TypedDict, total=False):
    hosts: list[Host]
    nextPageToken: str
    revision: int | str


class ListImagesResponse(TypedDict, total=False):
    images: list[Image]
    nextPageToken: str
    revision: int | str


class ListIssuersResponse(TypedDict, total=False):
    issuers: list[Issuer]
    nextPageToken: str
    revision: int | str


class ListLocationsResponse(TypedDict, total=False):
    locations: list[Location]
    revision: int | str


class ListLocksResponse(TypedDict, total=False):
    locks: list[Lock]
    nextPageToken: str
    revision: int | str


class ListMembersResponse(TypedDict, total=False):
    members: list[Member]
    nextPageToken: str
    revision: int | str


class ListMigrationPoliciesResponse(TypedDict, total=False):
    migrationPolicies: list[MigrationPolicy]
    nextPageToken: str
    revision: int | str


class ListNetworksResponse(TypedDict, total=False):
    networks: list[Network]
    nextPageToken: str
    revision: int | str


class ListOffersResponse(TypedDict, total=False):
    offers: list[Offer]


class ListOperationsResponse(TypedDict, total=False):
    operations: list[Operation]
    nextPageToken: str
    revision: int | str


class ListOrphanedDisksResponse(TypedDict, total=False):
    orphans: list[OrphanedDisk]
    problems: list[str]


class ListOrphansResponse(TypedDict, total=False):
    orphans: list[Orphan]


class ListPoolsResponse(TypedDict, total=False):
    pools: list[Pool]
    nextPageToken: str
    revision: int | str


class ListProjectsResponse(TypedDict, total=False):
    projects: list[Project]
    nextPageToken: str
    revision: int | str


class ListProvidersResponse(TypedDict, total=False):
    providers: list[Provider]
    nextPageToken: str
    revision: int | str


class ListQueuesResponse(TypedDict, total=False):
    queues: list[Queue]


class ListReceiversResponse(TypedDict, total=False):
    receivers: list[Receiver]
    nextPageToken: str
    revision: int | str


class ListRecoveriesResponse(TypedDict, total=False):
    recoveries: list[Recovery]
    nextPageToken: str
    revision: int | str


class ListRentedHostsResponse(TypedDict, total=False):
    rentedHosts: list[RentedHost]
    nextPageToken: str
    revision: int | str


class ListReplicasResponse(TypedDict, total=False):
    replicas: list[Replica]
    nextPageToken: str
    revision: int | str


class ListSavingsResponse(TypedDict, total=False):
    savings: list[Saving]
    nextPageToken: str
    revision: int | str
    savedMicros: int | str
    months: list[SavingsMonth]
    currency: str


class ListSettingsResponse(TypedDict, total=False):
    settings: list[Setting]
    revision: int | str


class ListSignInsResponse(TypedDict, total=False):
    issuers: list[str]


class ListSilencesResponse(TypedDict, total=False):
    silences: list[Silence]
    nextPageToken: str
    revision: int | str


class ListSnapshotsResponse(TypedDict, total=False):
    snapshots: list[Snapshot]
    nextPageToken: str
    revision: int | str


class ListStandbysResponse(TypedDict, total=False):
    standbys: list[Standby]
    nextPageToken: str
    revision: int | str


class ListStoresResponse(TypedDict, total=False):
    stores: list[Store]
    nextPageToken: str
    revision: int | str


class ListTerritoriesResponse(TypedDict, total=False):
    territories: list[Territory]
    revision: int | str


class ListTokensResponse(TypedDict, total=False):
    tokens: list[Token]
    nextPageToken: str
    revision: int | str


class ListUseResponse(TypedDict, total=False):
    uses: list[Use]
    silent: list[str]


class ListVmGroupsResponse(TypedDict, total=False):
    vmGroups: list[VmGroup]
    nextPageToken: str
    revision: int | str


class ListVmsResponse(TypedDict, total=False):
    vms: list[Vm]
    nextPageToken: str
    revision: int | str
    counts: VmCounts | None


class ListVolumesResponse(TypedDict, total=False):
    volumes: list[Volume]
    nextPageToken: str
    revision: int | str


class Location(TypedDict, total=False):
    name: str
    at: str
    address: str
    roundTrips: list[RoundTrip]
    etag: int | str
    ms: dict[str, int]


class Lock(TypedDict, total=False):
    project: str
    name: str
    owner: str
    fence: int | str
    ttlMs: int | str
    leftMs: int | str
    waiters: list[str]
    etag: int | str


class Loss(TypedDict, total=False):
    kind: str
    project: str
    name: str
    what: str
    message: str
    needsAcceptance: bool


class Maintenance(TypedDict, total=False):
    operation: str
    status: str
    turns: list[MaintenanceTurn]
    manual: bool


class MaintenanceOptions(TypedDict, total=False):
    hosts: list[str]
    labels: dict[str, str]
    manual: bool
    stopPinned: bool
    atOnce: int
    failureDomain: str
    hours: str
    timeZone: str
    stepTimeoutSeconds: int


class MaintenanceTurn(TypedDict, total=False):
    node: str
    hosts: list[str]
    step: str
    message: str
    failed: bool
    vms: list[DrainRow]
    warnings: list[str]
    memoryMib: int | str


class MappedImage(TypedDict, total=False):
    image: str
    region: str
    called: str
    provider: str


class MarkDeviceCleanedResponse(TypedDict, total=False):
    pass


class MeasuredPoint(TypedDict, total=False):
    at: int | str
    value: float


class Member(TypedDict, total=False):
    issuer: str
    user: str
    group: str
    role: str
    project: str
    only: str
    labels: dict[str, str]


class MigrationEstimate(TypedDict, total=False):
    region: str
    machine: str
    priceMicrosPerHour: int | str
    diskMib: int
    egressMicros: int | str
    checkScript: str
    firmware: str
    keepsNic: bool
    networksLeft: list[str]


class MigrationPolicy(TypedDict, total=False):
    name: str
    project: str
    labels: dict[str, str]
    bandwidthMibPerSecond: int
    downtimeMs: int
    neverSlowDown: bool
    connections: int
    roundsMax: int
    stalledDowntimeMs: int
    deadlineMs: int | str | None
    deadlineMsPerGib: int | str | None
    whenSilent: str
    etag: int | str


class MigrationScript(TypedDict, total=False):
    script: str


class Mutation(TypedDict, total=False):
    requestId: str
    sinceRevision: int | str
    validateOnly: bool
    fingerprint: int | str
    acceptLosses: list[str]


class NatConversion(TypedDict, total=False):
    vms: list[ConvertedVm]
    separatedProjectCount: int
    separatedProjects: list[str]
    natSpansHosts: bool


class Network(TypedDict, total=False):
    project: str
    name: str
    kind: str
    prefixes: list[str]
    ipv6: str
    routed: list[str]
    joined: list[NetworkName]
    vlan: Vlan | None
    vms: VmSelection | None
    mtu: int
    etag: int | str
    private: bool
    prefix: str


class NetworkName(TypedDict, total=False):
    project: str
    name: str


class Nic(TypedDict, total=False):
    network: str
    address: str
    mac: str
    allowed: list[str]
    bandwidthMbit: int


class NicAddress(TypedDict, total=False):
    nic: int
    network: str
    mac: str
    ipv4: str
    ipv6: str
    prefix: str
    gateway: str
    private: bool
    restartPending: bool


class Node(TypedDict, total=False):
    id: int | str
    name: str
    peerAddress: str
    apiAddress: str
    role: str
    silentMs: int | str | None
    behind: int | str | None
    diskUsedPercent: int
    version: str
    protocolMax: int
    hostsNotTakenUp: dict[str, str]
    asleep: bool
    problems: list[NodeProblem]
    far: Far | None


class NodeProblem(TypedDict, total=False):
    kind: str
    name: str
    message: str
    remedy: str


class Offer(TypedDict, total=False):
    region: str
    machine: str
    vcpus: int
    memoryMib: int
    priceMicrosPerHour: int | str
    shared: bool
    arm: bool
    spotPriceMicrosPerHour: int | str


class OfferedRegions(TypedDict, total=False):
    names: list[str]


class Offers(TypedDict, total=False):
    bridges: list[str]
    pools: list[str]
    hostLabels: list[str]
    providers: list[RentOffer]
    ports: str


Operation = TypedDict("Operation", {"id": "str", "kind": "str", "project": "str", "vm": "str", "status": "str", "done": "bool", "message": "str", "createdAt": "str", "endedAt": "str", "etag": "int | str", "step": "str", "steps": "list[OperationStep]", "progress": "CopyProgress | None", "priority": "int", "class": "str", "parent": "str", "host": "str", "failures": "int", "ready": "bool", "traceId": "str", "migrationPolicy": "str", "volume": "str", "backup": "str", "store": "str"}, total=False)


class OperationStep(TypedDict, total=False):
    name: str
    begunAt: str


class Orphan(TypedDict, total=False):
    orphan: str
    vm: str
    project: str
    name: str
    sizeBytes: int | str
    since: str
    reason: str
    running: bool


class OrphanedDisk(TypedDict, total=False):
    orphan: str
    host: str
    pool: str
    kind: str
    owner: str
    project: str
    name: str
    sizeMib: int | str | None
    encrypted: bool
    status: str
    foreign: bool
    reason: str


class Outcome(TypedDict, total=False):
    kind: str
    object: str
    operation: str
    revision: int | str
    key: str
    losses: list[Loss]
    moreLosses: int
    unchanged: bool
    warnings: list[Warning]
    fingerprint: int | str


class Page(TypedDict, total=False):
    pageSize: int
    pageToken: str
    filter: str
    orderBy: str
    strict: bool


class Picture(TypedDict, total=False):
    png: str


class PlacementRules(TypedDict, total=False):
    hostLabels: dict[str, str]
    near: dict[str, str]
    apartFrom: dict[str, str]
    domain: str
    scoring: str
    countries: list[str]
    attested: list[str]
    latencyMs: dict[str, int]
    preferApartFrom: dict[str, str]


class PlanChangesResponse(TypedDict, total=False):
    results: list[PlannedResult]


class PlanVmsResponse(TypedDict, total=False):
    vms: list[PlannedVm]
    revision: int | str


class PlannedCall(TypedDict, total=False):
    method: str
    request: str


class PlannedRefusal(TypedDict, total=False):
    code: int
    reason: str
    message: str
    details: str


class PlannedResult(TypedDict, total=False):
    outcome: Outcome | None
    object: str
    refusal: PlannedRefusal | None
    unfinished: bool


class PlannedVm(TypedDict, total=False):
    project: str
    name: str
    action: str
    fields: list[str]
    takes: str
    host: str
    message: str
    changes: list[FieldChange]
    rental: Rental | None
    hosts: list[HostVerdict]
    violations: list[FieldViolation]
    costMicrosPerHour: int | str | None
    losses: list[Loss]
    warnings: list[Warning]


class Pool(TypedDict, total=False):
    id: str
    name: str
    hosts: list[str]
    sizeMib: int | str | None
    freeMib: int | str | None
    bookedMib: int | str
    bookableMib: int | str
    namesakes: list[str]
    kind: str
    silentFor: list[str]
    location: str
    onlyHosts: list[str]
    missingOn: list[str]
    etag: int | str


class PostVmGroupLoadResponse(TypedDict, total=False):
    pass


class PreviewDrainResponse(TypedDict, total=False):
    vms: list[DrainRow]


class Project(TypedDict, total=False):
    name: str
    vms: int
    etag: int | str
    quota: Quota | None
    usage: Usage | None
    offers: Offers | None
    isolated: bool
    budget: Budget | None
    costLabel: str
    description: str
    natSpansHosts: bool
    advice: AdvicePolicy | None
    requiresEncryption: bool
    deviceQuota: DeviceQuota | None
    deviceUsage: dict[str, int]
    diskLimits: DiskLimits | None


class Provider(TypedDict, total=False):
    id: str
    name: str
    kind: str
    endpoint: str
    account: str
    status: str
    message: str
    vcpusMax: int
    priceMaxMicrosPerHour: int | str
    vcpus: int
    priceMicrosPerHour: int | str
    machines: int
    foreign: int
    zones: list[Zone]
    images: list[MappedImage]
    etag: int | str
    pricePercent: int
    prices: list[CorrectedPrice]
    credentialsAt: str
    currency: str
    budget: Budget | None
    tariffs: list[Tariff]
    options: dict[str, str]
    regions: list[str]
    trustsHosts: bool
    costMicrosPerHour: int | str


Queue = TypedDict("Queue", {"class": "str", "urgency": "str", "workers": "int | str", "workersMin": "int | str", "workersMax": "int | str", "running": "int | str", "waiting": "int | str", "nextWaitedMs": "int | str", "next": "str"}, total=False)


class Quota(TypedDict, total=False):
    vms: int | str | None
    vcpus: int | str | None
    memoryMib: int | str | None
    diskMib: int | str | None
    operations: int | str | None
    snapshots: int | str | None


class Quote(TypedDict, total=False):
    provider: str
    region: str
    hosts: list[str]
    country: str
    machine: str
    vcpus: int
    memoryMib: int
    machineMicrosPerHour: int | str
    diskMicrosPerHour: int | str
    addressMicrosPerHour: int | str
    egressMicrosPerHour: int | str
    microsPerHour: int | str


class ReadAuditChainResponse(TypedDict, total=False):
    lines: list[str]


class ReadGuestFileResponse(TypedDict, total=False):
    data: str
    sizeBytes: int | str
    version: str


class ReadSnapshotResponse(TypedDict, total=False):
    extents: list[BlockExtent]
    data: str
    nextOffset: int | str
    sizeMib: int


Receiver = TypedDict("Receiver", {"name": "str", "kind": "str", "server": "str", "from": "str", "to": "list[str]", "user": "str", "caPem": "str", "minSeverity": "str", "configured": "bool", "etag": "int | str"}, total=False)


class Recovery(TypedDict, total=False):
    number: int
    kind: str
    result: str
    step: str
    store: str
    begunAt: str
    tookMs: int | str | None
    machines: RecoveryMachines | None
    hosts: list[RecoveryHost]
    vms: list[RecoveryVm]
    notes: list[str]
    lostHosts: list[str]


class RecoveryHost(TypedDict, total=False):
    name: str
    status: str
    message: str
    addresses: list[str]


class RecoveryMachines(TypedDict, total=False):
    count: int
    provider: str
    region: str
    machine: str
    vcpus: int
    memoryMib: int
    diskMib: int
    priceMicrosPerHour: int | str


class RecoveryOptions(TypedDict, total=False):
    rehearsal: bool
    store: str
    projects: list[str]
    provider: str
    region: str
    machine: str
    image: str
    ignorePlaces: bool
    check: str
    checks: dict[str, str]
    timeoutSeconds: int
    withinSeconds: int
    ignoreNewerState: bool


class RecoveryVm(TypedDict, total=False):
    id: str
    project: str
    name: str
    state: str
    message: str
    backup: str
    ageSeconds: int | str | None
    upMs: int | str | None
    check: str
    changes: list[str]


class RemoteOptions(TypedDict, total=False):
    keepSeconds: int | None
    networks: dict[str, str]
    pools: dict[str, str]


class Rent(TypedDict, total=False):
    priceMaxMicrosPerHour: int | str
    provider: str
    region: str
    zone: str
    machine: str
    sharedCpus: bool
    spot: bool
    nested: bool


class RentOffer(TypedDict, total=False):
    provider: str
    vmPriceMaxMicrosPerHour: int | str
    priceMaxMicrosPerHour: int | str
    regions: OfferedRegions | None


class Rental(TypedDict, total=False):
    provider: str
    machine: str
    priceMicrosPerHour: int | str
    spot: bool
    ordinaryPriceMicrosPerHour: int | str


class RentedHost(TypedDict, total=False):
    id: str
    name: str
    status: str
    message: str
    provider: str
    zone: str
    machine: str
    priceMicrosPerHour: int | str
    far: Far | None
    vms: int
    rentedAt: str
    until: str
    idleUntil: str
    endedAt: str
    hasJoined: bool


class Replica(TypedDict, total=False):
    project: str
    vm: str
    state: str
    message: str
    policy: str
    host: str
    ageSeconds: int | str | None
    maxAgeSeconds: int
    updatedRevision: int | str
    updatingHost: str
    sentBytes: int | str
    failedOverAt: str
    lostSeconds: int | str
    rescueHost: str


class ResourceCapacity(TypedDict, total=False):
    resource: str
    pool: str
    capacity: float
    allocated: float
    busyPercent: int | None
    growthPerMonth: float | None
    fullInDays: int | None
    earliestDays: int | None
    latestDays: int | None
    measured: list[MeasuredPoint]
    points: list[ForecastPoint]


class ResourceForecast(TypedDict, total=False):
    resource: str
    limit: float
    measured: list[MeasuredPoint]
    points: list[ForecastPoint]
    horizons: list[ForecastHorizon]
    yesterday: list[ForecastPoint]
    heldPercent: int | None
    worstMiss: MeasuredPoint | None


class RestoreAsVolumes(TypedDict, total=False):
    vm: str
    disks: list[str]
    preferWritable: bool


class RestoreToNewVm(TypedDict, total=False):
    name: str
    project: str
    network: bool
    spec: VmSpec | None
    stopped: bool
    onNetwork: str


class Retention(TypedDict, total=False):
    last: int
    hours: int
    days: int
    weeks: int
    months: int
    years: int


RoundTrip = TypedDict("RoundTrip", {"from": "str", "ms": "int", "source": "str"}, total=False)


class RunGuestCommandResponse(TypedDict, total=False):
    exitCode: int
    stdout: str
    stderr: str
    truncated: bool
    timedOut: bool


class Sample(TypedDict, total=False):
    at: int | str
    cpus: float
    memoryBytes: float
    diskReadBytesPerSecond: float
    diskWrittenBytesPerSecond: float
    receivedBytesPerSecond: float
    sentBytesPerSecond: float
    waitingCpus: float
    cpuPressurePercent: float
    memoryPressurePercent: float
    ioPressurePercent: float


class Saving(TypedDict, total=False):
    advice: int | str
    project: str
    vm: str
    host: str
    change: str
    provider: str
    region: str
    beforeMicrosPerHour: int | str
    afterMicrosPerHour: int | str
    savedMicros: int | str
    startedAt: str
    endedAt: str
    endReason: str


class SavingsMonth(TypedDict, total=False):
    month: str
    savedMicros: int | str
    costMicros: int | str
    usedCpuHours: int | str
    microsPerUsedCpuHour: int | str | None


class SearchHit(TypedDict, total=False):
    kind: str
    object: str
    project: str
    name: str
    state: str
    field: str
    value: str
    vm: str


class SearchResponse(TypedDict, total=False):
    hits: list[SearchHit]


class Series(TypedDict, total=False):
    stepSeconds: int
    samples: list[Sample]
    silent: list[str]
    until: int | str


class Session(TypedDict, total=False):
    credential: str
    credentialId: str
    role: str
    project: str
    expiresAt: str
    issuer: str
    only: str
    labels: dict[str, str]


class SessionCode(TypedDict, total=False):
    code: str
    expiresAt: str


class Setting(TypedDict, total=False):
    name: str
    value: int | str
    defaultValue: int | str
    min: int | str
    max: int | str
    meaning: str


class Silence(TypedDict, total=False):
    name: str
    rule: str
    project: str
    of: str
    until: str
    reason: str
    author: str
    etag: int | str


class SkippedVolume(TypedDict, total=False):
    name: str
    reason: str
    message: str


class Snapshot(TypedDict, total=False):
    project: str
    vm: str
    name: str
    state: str
    frozen: bool
    spec: VmSpec | None
    createdAt: str
    expiresInSeconds: int | str
    etag: int | str
    volumes: list[str]
    skippedVolumes: list[SkippedVolume]
    takenForBackup: str
    takenForPolicy: str
    hidden: list[str]
    hasMemory: bool
    memoryProblem: str
    takenForSuspend: bool


class SnapshotOfVm(TypedDict, total=False):
    vm: str
    snapshot: str


class Standby(TypedDict, total=False):
    project: str
    state: str
    message: str
    outbound: StandbySide | None
    inbound: StandbySide | None
    runs: list[StandbyRun]
    unoffered: str


class StandbyCopy(TypedDict, total=False):
    vm: str
    ageSeconds: int | str | None
    overdue: bool
    message: str
    after: list[str]
    check: str


class StandbyRun(TypedDict, total=False):
    number: int
    kind: str
    result: str
    begunAt: str
    recoveryMs: int | str
    rpoSeconds: int
    rtoSeconds: int
    vms: list[StandbyRunVm]
    findings: list[str]
    program: str


class StandbyRunVm(TypedDict, total=False):
    vm: str
    state: str
    ageSeconds: int | str | None
    startedMs: int | str | None
    upMs: int | str | None
    check: str
    message: str


class StandbySide(TypedDict, total=False):
    cluster: str
    spec: StandbySpec
    copies: list[StandbyCopy]
    problem: str
    rolledBack: str
    heardAt: str


class StandbySpec(TypedDict, total=False):
    to: str
    remote: RemoteOptions | None
    bandwidthMibPerSecond: int
    rpoSeconds: int
    rtoSeconds: int
    check: str
    checks: dict[str, str]
    timeoutSeconds: int
    rehearsals: str
    timeZone: str
    witness: str
    leaseSeconds: int


class Store(TypedDict, total=False):
    name: str
    url: str
    repository: str
    appendOnly: bool
    labels: dict[str, str]
    clusterBackups: bool
    onHold: bool
    backups: int | str
    damagedBackups: int | str
    usedBytes: int | str | None
    freeBytes: int | str | None
    job: str
    operation: str
    results: list[StoreJobResult]
    problem: str
    createdAt: str
    etag: int | str
    measuredAt: str
    missingBackups: int | str
    foreignBackups: dict[str, int | str]
    maxUploads: int
    backupsOfClusters: list[ClusterBackup]
    objectLock: bool
    asOf: str
    lockedUntil: str
    lockDays: int
    lockGovernance: bool


class StoreJobResult(TypedDict, total=False):
    job: str
    endedAt: str
    failure: str


class StoreSecret(TypedDict, total=False):
    password: str
    accessKeyId: str
    secretAccessKey: str
    region: str
    caPem: str
    sshKey: str
    sshHostKeys: str


class Tariff(TypedDict, total=False):
    region: str
    diskMicrosPerGibMonth: int | str
    addressMicrosPerHour: int | str
    egressMicrosPerGib: int | str
    stopped: str
    keepsPrice: bool
    corrected: list[str]
    doubt: str


class Territory(TypedDict, total=False):
    name: str
    countries: list[str]
    etag: int | str


class TestReceiversResponse(TypedDict, total=False):
    node: str
    accepted: list[str]
    failures: dict[str, str]


class Ticket(TypedDict, total=False):
    ticket: str
    address: str


class Token(TypedDict, total=False):
    id: str
    node: str
    expiresAt: str
    status: str


class TransferLeaderResponse(TypedDict, total=False):
    leader: str


class Tunnel(TypedDict, total=False):
    gate: str
    status: str
    egressBytesPerSecond: int
    egressMicrosPerHour: int | str


class UnreachablePeer(TypedDict, total=False):
    host: str
    heardAt: str


class UploadImagePieceResponse(TypedDict, total=False):
    holder: str
    sha256: str


class Usage(TypedDict, total=False):
    vms: int | str
    vcpus: int | str
    memoryMib: int | str
    diskMib: int | str
    operations: int | str
    snapshots: int | str


class UsageHistory(TypedDict, total=False):
    total: Series | None
    parts: list[UsagePart]
    partCount: int


class UsagePart(TypedDict, total=False):
    name: str
    mean: Sample | None
    samples: list[Sample]


class Use(TypedDict, total=False):
    project: str
    name: str
    host: str
    sample: Sample | None


class Version(TypedDict, total=False):
    version: str
    protocolVersion: int
    authority: str
    clusterId: str


class Vlan(TypedDict, total=False):
    bridge: str
    id: int


class Vm(TypedDict, total=False):
    id: str
    project: str
    name: str
    spec: VmSpec
    phase: str
    host: str
    instance: str
    operation: str
    message: str
    restarts: int
    restartNeeded: bool
    createdAt: str
    etag: int | str
    macs: list[str]
    addresses: list[str]
    rental: Rental | None
    adopted: bool
    costMicrosPerHour: int | str | None
    misplacement: str
    nicAddresses: list[NicAddress]
    dnsName: str
    externalAddress: str
    firewalls: list[str]
    group: str
    membership: VmMembership | None
    schedule: VmSchedule | None
    specEtag: int | str
    power: str
    clonedFrom: SnapshotOfVm | None
    hidden: list[str]
    userDataSha256: str
    predecessors: list[str]
    effectiveDiskLimits: DiskLimits | None
    tunnel: Tunnel | None
    suspended: bool
    problems: list[str]


class VmCounts(TypedDict, total=False):
    total: int
    phases: dict[str, int]
    hosts: dict[str, int]
    projects: dict[str, int]


class VmDefaults(TypedDict, total=False):
    vcpus: int
    memoryMib: int
    nics: list[Nic]
    failoverInPool: str
    hardwareVersion: int
    cpu: str
    windows: WindowsDefaults | None


class VmGroup(TypedDict, total=False):
    id: str
    project: str
    name: str
    spec: VmGroupSpec
    state: str
    summary: str
    message: str
    desired: int
    counts: VmGroupCounts
    templateVersion: int
    rollback: VmGroupRollback | None
    paused: bool
    manualCount: int | None
    manualUntil: str
    load: float | None
    costMicrosPerHour: int | str | None
    dnsName: str
    createdAt: str
    etag: int | str
    activities: list[VmGroupActivity]
    failover: str
    hidden: list[str]


class VmGroupActivity(TypedDict, total=False):
    at: str
    message: str
    failure: bool


class VmGroupCounts(TypedDict, total=False):
    vms: int
    healthy: int
    unplaceable: int
    outdated: int
    draining: int


class VmGroupExplanation(TypedDict, total=False):
    desired: int
    summary: str
    reasons: list[VmGroupReason]
    notes: list[str]


class VmGroupHistory(TypedDict, total=False):
    stepSeconds: int
    samples: list[VmGroupSample]
    forecast: list[VmGroupSample]
    until: int | str


class VmGroupReason(TypedDict, total=False):
    source: str
    count: int | None
    message: str
    decisive: bool


class VmGroupRollback(TypedDict, total=False):
    template: VmSpec
    message: str
    keptVm: str
    at: str
    healthCheck: str


class VmGroupSample(TypedDict, total=False):
    at: int | str
    load: float | None
    needed: float | None
    vms: float


class VmGroupSpec(TypedDict, total=False):
    template: VmSpec
    min: int
    max: int
    target: str
    schedule: list[str]
    timeZone: str
    healthCheck: str
    graceSeconds: int | None
    drainSeconds: int | None
    notSpot: int


class VmMembership(TypedDict, total=False):
    templateVersion: int
    state: str
    protected: bool
    message: str
    paidUntil: str


class VmOutcome(TypedDict, total=False):
    project: str
    vm: str
    demandCpus: float
    to: str
    reason: str


class VmSchedule(TypedDict, total=False):
    times: str
    timeZone: str


class VmSelection(TypedDict, total=False):
    count: int
    names: list[str]


class VmSpec(TypedDict, total=False):
    vcpus: int
    memoryMib: int
    image: str
    rootDiskMib: int
    disks: list[Disk]
    nics: list[Nic]
    cmdline: str
    userData: str
    runPolicy: str
    deletionProtection: bool
    host: str
    labels: dict[str, str]
    failover: str
    failoverPriority: int | None
    failoverAfter: list[str]
    placement: PlacementRules | None
    pool: str
    cpu: str
    userDataBytes: str
    networkConfig: str
    rent: Rent | None
    firmware: str
    tpm: bool
    diskBus: str
    until: str
    description: str
    publish: list[str]
    encrypt: bool
    hardwareVersion: int
    machineType: str
    cdroms: list[str]
    os: str
    timeZone: str
    unattend: str
    devices: dict[str, int]
    diskLimits: DiskLimits | None
    startDelaySeconds: int | None


class VmUsage(TypedDict, total=False):
    cpuNs: int | str
    memoryMib: int | str
    diskReadBytes: int | str
    diskWrittenBytes: int | str
    networkReceivedBytes: int | str
    networkSentBytes: int | str
    diskLayers: int | None


class Volume(TypedDict, total=False):
    id: str
    project: str
    name: str
    sizeMib: int
    pool: str
    host: str
    vm: str
    state: str
    deleteWithVm: bool
    createdAt: str
    etag: int | str
    readOnly: bool
    serial: str
    vmId: str
    encrypt: bool
    memoryOf: str


WantedVm = TypedDict("WantedVm", {"project": "str", "name": "str", "spec": "VmSpec | None", "from": "SnapshotOfVm | None"}, total=False)


class Warning(TypedDict, total=False):
    kind: str
    project: str
    name: str
    what: str
    message: str


class WindowsDefaults(TypedDict, total=False):
    vcpus: int
    memoryMib: int
    firmware: str
    tpm: bool


class WriteBlocksResponse(TypedDict, total=False):
    pass


class WriteGuestFileResponse(TypedDict, total=False):
    pass


class Zone(TypedDict, total=False):
    host: str
    region: str
    zone: str
    status: str
    machineTypes: int
    pricedAt: str
    closed: list[str]
    lacks: list[str]
    spotTypes: int
    refusal: str
    offersFailure: str


class Methods:
    """A method for each call. `Client` sends them."""

    def call(self, method: str, request: Mapping[str, Any]) -> Any:
        raise NotImplementedError

    def rows(self, method: str, field: str, request: Mapping[str, Any]) -> Rows[Any]:
        raise NotImplementedError

    def create_project(self, *, mutation: Mutation | None = None, name: str | None = None) -> Outcome:
        """Creates a project."""
        return cast(Outcome, self.call("CreateProject", {"mutation": mutation, "name": name}))

    def get_project(self, *, project: str | None = None, freshness: Freshness | None = None) -> Project:
        """Returns a project, with its quota and what it uses."""
        return cast(Project, self.call("GetProject", {"project": project, "freshness": freshness}))

    def update_project(self, *, mutation: Mutation | None = None, project: str | None = None, quota: Quota | None = None, offers: Offers | None = None, isolated: bool | None = None, etag: int | str | None = None, budget: BudgetChange | None = None, cost_label: str | None = None, description: str | None = None, advice: AdvicePolicy | None = None, update_mask: str | None = None, requires_encryption: bool | None = None, device_quota: DeviceQuota | None = None, disk_limits: DiskLimits | None = None) -> Outcome:
        """Changes what a project may use. A quota below its current usage stops nothing; it only prevents growth."""
        return cast(Outcome, self.call("UpdateProject", {"mutation": mutation, "project": project, "quota": quota, "offers": offers, "isolated": isolated, "etag": etag, "budget": budget, "costLabel": cost_label, "description": description, "advice": advice, "updateMask": update_mask, "requiresEncryption": requires_encryption, "deviceQuota": device_quota, "diskLimits": disk_limits}))

    def list_projects(self, *, page: Page | None = None, freshness: Freshness | None = None) -> Rows[Project]:
        """Lists projects by name."""
        return self.rows("ListProjects", "projects", {"page": page, "freshness": freshness})

    def delete_project(self, *, mutation: Mutation | None = None, project: str | None = None) -> Outcome:
        """Deletes a project that has no VMs."""
        return cast(Outcome, self.call("DeleteProject", {"mutation": mutation, "project": project}))

    def get_setting(self, *, setting: str, freshness: Freshness | None = None) -> Setting:
        """Returns a setting."""
        return cast(Setting, self.call("GetSetting", {"setting": setting, "freshness": freshness}))

    def list_settings(self, *, freshness: Freshness | None = None) -> ListSettingsResponse:
        """Lists all settings, with their defaults and bounds."""
        return cast(ListSettingsResponse, self.call("ListSettings", {"freshness": freshness}))

    def set_setting(self, *, mutation: Mutation | None = None, setting: str, value: int | str | None = None) -> Outcome:
        """Changes a setting, or restores its default."""
        return cast(Outcome, self.call("SetSetting", {"mutation": mutation, "setting": setting, "value": value}))

    def create_credential(self, *, mutation: Mutation | None = None, name: str | None = None, role: str | None = None, ttl_seconds: int | None = None, project: str | None = None, only: str | None = None, labels: dict[str, str] | None = None, replaces_initial: bool | None = None, invite: bool | None = None) -> CreateCredentialResponse:
        """Creates a credential. Only this response contains its secret."""
        return cast(CreateCredentialResponse, self.call("CreateCredential", {"mutation": mutation, "name": name, "role": role, "ttlSeconds": ttl_seconds, "project": project, "only": only, "labels": labels, "replacesInitial": replaces_initial, "invite": invite}))

    def create_emergency_credential(self, *, proof: str | None = None) -> CreateCredentialResponse:
        """Creates a cluster admin credential, valid for an hour, for a user who is root on a node."""
        return cast(CreateCredentialResponse, self.call("CreateEmergencyCredential", {"proof": proof}))

    def check_credential(self, *, credential: str, project: str | None = None, call: str | None = None, vm: str | None = None) -> CheckCredentialResponse:
        """Tells whether a credential may make a call, and why. Quotas and the VM's state are not checked."""
        return cast(CheckCredentialResponse, self.call("CheckCredential", {"credential": credential, "project": project, "call": call, "vm": vm}))

    def get_credential(self, *, credential: str, project: str | None = None, freshness: Freshness | None = None) -> Credential:
        """Returns a credential, without its secret."""
        return cast(Credential, self.call("GetCredential", {"credential": credential, "project": project, "freshness": freshness}))

    def list_credentials(self, *, page: Page | None = None, freshness: Freshness | None = None) -> Rows[Credential]:
        """Lists credentials, without their secrets."""
        return self.rows("ListCredentials", "credentials", {"page": page, "freshness": freshness})

    def revoke_credential(self, *, mutation: Mutation | None = None, credential: str, project: str | None = None) -> Outcome:
        """Revokes a credential. Watches and consoles that were opened with it end within seconds."""
        return cast(Outcome, self.call("RevokeCredential", {"mutation": mutation, "credential": credential, "project": project}))

    def create_token(self, *, mutation: Mutation | None = None, node: str | None = None, ttl_seconds: int | None = None) -> CreateTokenResponse:
        """Creates a token with which one node can join."""
        return cast(CreateTokenResponse, self.call("CreateToken", {"mutation": mutation, "node": node, "ttlSeconds": ttl_seconds}))

    def list_tokens(self, *, page: Page | None = None, freshness: Freshness | None = None) -> Rows[Token]:
        """Lists all join tokens, without their secrets."""
        return self.rows("ListTokens", "tokens", {"page": page, "freshness": freshness})

    def revoke_token(self, *, mutation: Mutation | None = None, token: str) -> Outcome:
        """Revokes a token that has not been used."""
        return cast(Outcome, self.call("RevokeToken", {"mutation": mutation, "token": token}))

    def list_advice(self, *, project: str | None = None, all: bool | None = None, page: Page | None = None, freshness: Freshness | None = None) -> Rows[Advice]:
        """Lists advice, with the most that any plan could save."""
        return self.rows("ListAdvice", "advice", {"project": project, "all": all, "page": page, "freshness": freshness})

    def get_advice(self, *, advice: int | str, freshness: Freshness | None = None) -> Advice:
        """Returns one piece of advice."""
        return cast(Advice, self.call("GetAdvice", {"advice": advice, "freshness": freshness}))

    def refresh_advice(self, *, mutation: Mutation | None = None) -> Outcome:
        """Asks the leader for a new plan now, instead of within the hour. ListAdvice says `refreshing` until it is stored."""
        return cast(Outcome, self.call("RefreshAdvice", {"mutation": mutation}))

    def apply_advice(self, *, mutation: Mutation | None = None, advice: int | str, when: str | None = None, lose_disks: bool | None = None) -> Outcome:
        """Begins or schedules a change. GetAdvice shows its progress. Advice of the kind empty-host needs an admin."""
        return cast(Outcome, self.call("ApplyAdvice", {"mutation": mutation, "advice": advice, "when": when, "loseDisks": lose_disks}))

    def dismiss_advice(self, *, mutation: Mutation | None = None, advice: int | str) -> Outcome:
        """Declines a change that has not begun."""
        return cast(Outcome, self.call("DismissAdvice", {"mutation": mutation, "advice": advice}))

    def undo_advice(self, *, mutation: Mutation | None = None, advice: int | str, lose_disks: bool | None = None) -> Outcome:
        """Reverts an applied change. Guests are disturbed again."""
        return cast(Outcome, self.call("UndoAdvice", {"mutation": mutation, "advice": advice, "loseDisks": lose_disks}))

    def explain_host(self, *, host: str, freshness: Freshness | None = None) -> HostExplanation:
        """Explains which VMs balancing moves away from a host, and why each other VM stays. It changes nothing."""
        return cast(HostExplanation, self.call("ExplainHost", {"host": host, "freshness": freshness}))

    def list_savings(self, *, project: str | None = None, page: Page | None = None, freshness: Freshness | None = None) -> Rows[Saving]:
        """Lists what applied advice has saved."""
        return self.rows("ListSavings", "savings", {"project": project, "page": page, "freshness": freshness})

    def set_commitment(self, *, mutation: Mutation | None = None, provider: str, region: str, family: str, vcpus: int | None = None, until: str | None = None) -> Outcome:
        """Records or replaces a commitment. Nothing is bought from the provider."""
        return cast(Outcome, self.call("SetCommitment", {"mutation": mutation, "provider": provider, "region": region, "family": family, "vcpus": vcpus, "until": until}))

    def get_commitment(self, *, provider: str, region: str, family: str, freshness: Freshness | None = None) -> Commitment:
        """Returns a commitment."""
        return cast(Commitment, self.call("GetCommitment", {"provider": provider, "region": region, "family": family, "freshness": freshness}))

    def list_commitments(self, *, page: Page | None = None, freshness: Freshness | None = None) -> Rows[Commitment]:
        """Lists commitments by provider, region and family."""
        return self.rows("ListCommitments", "commitments", {"page": page, "freshness": freshness})

    def delete_commitment(self, *, mutation: Mutation | None = None, provider: str, region: str, family: str) -> Outcome:
        """Removes the record of a commitment. The contract with the provider stays."""
        return cast(Outcome, self.call("DeleteCommitment", {"mutation": mutation, "provider": provider, "region": region, "family": family}))

    def list_alerts(self, *, page: Page | None = None, freshness: Freshness | None = None) -> Rows[Alert]:
        """Lists alerts that are pending or firing, and those resolved within the last hour."""
        return self.rows("ListAlerts", "alerts", {"page": page, "freshness": freshness})

    def acknowledge_alert(self, *, mutation: Mutation | None = None, rule: str, name: str, project: str | None = None) -> Outcome:
        """Acknowledges an alert."""
        return cast(Outcome, self.call("AcknowledgeAlert", {"mutation": mutation, "rule": rule, "name": name, "project": project}))

    def test_receivers(self, *, receiver: str | None = None) -> TestReceiversResponse:
        """Sends receivers an alert of the rule `test`, whatever their least severity, and waits for their responses."""
        return cast(TestReceiversResponse, self.call("TestReceivers", {"receiver": receiver}))

    def set_alert_rule(self, *, mutation: Mutation | None = None, alert_rule: str, rule: AlertRule | None = None, etag: int | str | None = None, create_only: bool | None = None) -> Outcome:
        """Creates or replaces a rule."""
        return cast(Outcome, self.call("SetAlertRule", {"mutation": mutation, "alertRule": alert_rule, "rule": rule, "etag": etag, "createOnly": create_only}))

    def get_alert_rule(self, *, alert_rule: str, freshness: Freshness | None = None) -> AlertRule:
        """Returns a rule."""
        return cast(AlertRule, self.call("GetAlertRule", {"alertRule": alert_rule, "freshness": freshness}))

    def list_alert_rules(self, *, page: Page | None = None, freshness: Freshness | None = None) -> Rows[AlertRule]:
        """Lists all rules by name."""
        return self.rows("ListAlertRules", "alertRules", {"page": page, "freshness": freshness})

    def delete_alert_rule(self, *, mutation: Mutation | None = None, alert_rule: str) -> Outcome:
        """Deletes a rule and resolves its alerts."""
        return cast(Outcome, self.call("DeleteAlertRule", {"mutation": mutation, "alertRule": alert_rule}))

    def set_silence(self, *, mutation: Mutation | None = None, silence: str, what: Silence | None = None, etag: int | str | None = None, create_only: bool | None = None) -> Outcome:
        """Creates or replaces a silence."""
        return cast(Outcome, self.call("SetSilence", {"mutation": mutation, "silence": silence, "what": what, "etag": etag, "createOnly": create_only}))

    def get_silence(self, *, silence: str, freshness: Freshness | None = None) -> Silence:
        """Returns a silence that has not ended."""
        return cast(Silence, self.call("GetSilence", {"silence": silence, "freshness": freshness}))

    def list_silences(self, *, page: Page | None = None, freshness: Freshness | None = None) -> Rows[Silence]:
        """Lists silences that have not ended, by name."""
        return self.rows("ListSilences", "silences", {"page": page, "freshness": freshness})

    def delete_silence(self, *, mutation: Mutation | None = None, silence: str) -> Outcome:
        """Ends a silence."""
        return cast(Outcome, self.call("DeleteSilence", {"mutation": mutation, "silence": silence}))

    def list_audit_records(self, *, project: str | None = None, by: str | None = None, object: str | None = None, call: str | None = None, since: str | None = None, until: str | None = None, refused: bool | None = None, limit: int | None = None) -> ListAuditRecordsResponse:
        """Lists records of all chains. A project's admin gets those of the project."""
        return cast(ListAuditRecordsResponse, self.call("ListAuditRecords", {"project": project, "by": by, "object": object, "call": call, "since": since, "until": until, "refused": refused, "limit": limit}))

    def list_audit_heads(self) -> ListAuditHeadsResponse:
        """Lists the heads of all chains."""
        return cast(ListAuditHeadsResponse, self.call("ListAuditHeads", {}))

    def read_audit_chain(self, *, chain: str, after: int | str | None = None) -> ReadAuditChainResponse:
        """Reads one chain, for an export."""
        return cast(ReadAuditChainResponse, self.call("ReadAuditChain", {"chain": chain, "after": after}))

    def create_network(self, *, mutation: Mutation | None = None, project: str | None = None, name: str | None = None, private: bool | None = None, prefix: str | None = None, ipv6: str | None = None, routed: list[str] | None = None, vlan: Vlan | None = None) -> Outcome:
        """Creates a network."""
        return cast(Outcome, self.call("CreateNetwork", {"mutation": mutation, "project": project, "name": name, "private": private, "prefix": prefix, "ipv6": ipv6, "routed": routed, "vlan": vlan}))

    def get_network(self, *, project: str | None = None, network: str, freshness: Freshness | None = None) -> Network:
        """Returns a network."""
        return cast(Network, self.call("GetNetwork", {"project": project, "network": network, "freshness": freshness}))

    def list_networks(self, *, project: str | None = None, page: Page | None = None, freshness: Freshness | None = None) -> Rows[Network]:
        """Lists networks, a page at a time. A project's `nat` appears with its first NIC."""
        return self.rows("ListNetworks", "networks", {"project": project, "page": page, "freshness": freshness})

    def update_network(self, *, mutation: Mutation | None = None, project: str | None = None, network: str, routed: list[str] | None = None, etag: int | str | None = None, update_mask: str | None = None) -> Outcome:
        """Replaces the routed prefixes of a network."""
        return cast(Outcome, self.call("UpdateNetwork", {"mutation": mutation, "project": project, "network": network, "routed": routed, "etag": etag, "updateMask": update_mask}))

    def delete_network(self, *, mutation: Mutation | None = None, project: str | None = None, network: str, etag: int | str | None = None) -> Outcome:
        """Deletes a network that no VM uses."""
        return cast(Outcome, self.call("DeleteNetwork", {"mutation": mutation, "project": project, "network": network, "etag": etag}))

    def join_networks(self, *, mutation: Mutation | None = None, project: str | None = None, network: str, other: NetworkName | None = None) -> Outcome:
        """Lets the guests of two networks reach each other. It is not transitive. Networks of different projects need the role in the whole cluster."""
        return cast(Outcome, self.call("JoinNetworks", {"mutation": mutation, "project": project, "network": network, "other": other}))

    def leave_network(self, *, mutation: Mutation | None = None, project: str | None = None, network: str, other: NetworkName | None = None) -> Outcome:
        """Separates two joined networks. An admin of either project may do that."""
        return cast(Outcome, self.call("LeaveNetwork", {"mutation": mutation, "project": project, "network": network, "other": other}))

    def preview_nat_conversion(self, *, project: str | None = None, freshness: Freshness | None = None) -> NatConversion:
        """Shows what ConvertNat would do. It changes nothing."""
        return cast(NatConversion, self.call("PreviewNatConversion", {"project": project, "freshness": freshness}))

    def convert_nat(self, *, mutation: Mutation | None = None, project: str | None = None) -> Outcome:
        """Moves a project's NICs on `nat` from their hosts' NAT to a network that spans hosts. It cannot be undone. Repeating it converts the VMs that were left out."""
        return cast(Outcome, self.call("ConvertNat", {"mutation": mutation, "project": project}))

    def explain_connection(self, *, project: str | None = None, vm: str, from_: str | None = None, from_project: str | None = None, port: str | None = None, ipv6: bool | None = None, freshness: Freshness | None = None) -> ConnectionExplanation:
        """Explains whether a new connection reaches a VM. The caller must be allowed to see both VMs."""
        return cast(ConnectionExplanation, self.call("ExplainConnection", {"project": project, "vm": vm, "from": from_, "fromProject": from_project, "port": port, "ipv6": ipv6, "freshness": freshness}))

    def create_firewall(self, *, mutation: Mutation | None = None, project: str | None = None, name: str | None = None, spec: FirewallSpec | None = None) -> Outcome:
        """Creates a firewall."""
        return cast(Outcome, self.call("CreateFirewall", {"mutation": mutation, "project": project, "name": name, "spec": spec}))

    def get_firewall(self, *, project: str | None = None, firewall: str, freshness: Freshness | None = None) -> Firewall:
        """Returns a firewall."""
        return cast(Firewall, self.call("GetFirewall", {"project": project, "firewall": firewall, "freshness": freshness}))

    def list_firewalls(self, *, project: str | None = None, page: Page | None = None, freshness: Freshness | None = None) -> Rows[Firewall]:
        """Lists firewalls, a page at a time."""
        return self.rows("ListFirewalls", "firewalls", {"project": project, "page": page, "freshness": freshness})

    def update_firewall(self, *, mutation: Mutation | None = None, project: str | None = None, firewall: str, spec: FirewallSpec | None = None, etag: int | str | None = None, update_mask: str | None = None) -> Outcome:
        """Replaces the spec of a firewall. Open connections continue."""
        return cast(Outcome, self.call("UpdateFirewall", {"mutation": mutation, "project": project, "firewall": firewall, "spec": spec, "etag": etag, "updateMask": update_mask}))

    def delete_firewall(self, *, mutation: Mutation | None = None, project: str | None = None, firewall: str, etag: int | str | None = None) -> Outcome:
        """Deletes a firewall. VMs that no other firewall protects then accept everything."""
        return cast(Outcome, self.call("DeleteFirewall", {"mutation": mutation, "project": project, "firewall": firewall, "etag": etag}))

    def create_address(self, *, mutation: Mutation | None = None, project: str | None = None, name: str | None = None, pool: str | None = None, ip: str | None = None, vm: str | None = None) -> Outcome:
        """Takes an address from a pool."""
        return cast(Outcome, self.call("CreateAddress", {"mutation": mutation, "project": project, "name": name, "pool": pool, "ip": ip, "vm": vm}))

    def get_address(self, *, project: str | None = None, address: str, freshness: Freshness | None = None) -> Address:
        """Returns an external address."""
        return cast(Address, self.call("GetAddress", {"project": project, "address": address, "freshness": freshness}))

    def list_addresses(self, *, project: str | None = None, page: Page | None = None, freshness: Freshness | None = None) -> Rows[Address]:
        """Lists external addresses, a page at a time."""
        return self.rows("ListAddresses", "addresses", {"project": project, "page": page, "freshness": freshness})

    def update_address(self, *, mutation: Mutation | None = None, project: str | None = None, address: str, vm: str | None = None, etag: int | str | None = None, update_mask: str | None = None) -> Outcome:
        """Leads an external address to another VM, or to none."""
        return cast(Outcome, self.call("UpdateAddress", {"mutation": mutation, "project": project, "address": address, "vm": vm, "etag": etag, "updateMask": update_mask}))

    def delete_address(self, *, mutation: Mutation | None = None, project: str | None = None, address: str, etag: int | str | None = None) -> Outcome:
        """Returns an external address to its pool."""
        return cast(Outcome, self.call("DeleteAddress", {"mutation": mutation, "project": project, "address": address, "etag": etag}))

    def set_address_pool(self, *, mutation: Mutation | None = None, name: str, first: str | None = None, last: str | None = None, quotas: dict[str, int] | None = None) -> Outcome:
        """Creates an address pool, or replaces its range and quotas. The range must keep the addresses that are taken."""
        return cast(Outcome, self.call("SetAddressPool", {"mutation": mutation, "name": name, "first": first, "last": last, "quotas": quotas}))

    def get_address_pool(self, *, name: str, freshness: Freshness | None = None) -> AddressPool:
        """Returns an address pool."""
        return cast(AddressPool, self.call("GetAddressPool", {"name": name, "freshness": freshness}))

    def list_address_pools(self, *, page: Page | None = None, freshness: Freshness | None = None) -> Rows[AddressPool]:
        """Lists address pools. Members of a project see those that are offered to it."""
        return self.rows("ListAddressPools", "pools", {"page": page, "freshness": freshness})

    def delete_address_pool(self, *, mutation: Mutation | None = None, name: str) -> Outcome:
        """Deletes an address pool of which no address is taken."""
        return cast(Outcome, self.call("DeleteAddressPool", {"mutation": mutation, "name": name}))

    def create_vm(self, *, mutation: Mutation | None = None, project: str | None = None, name: str | None = None, spec: VmSpec | None = None, stopped: bool | None = None, from_: SnapshotOfVm | None = None, import_disks: list[str] | None = None, disk_images: list[str] | None = None, awaits_blocks: bool | None = None) -> Outcome:
        """Creates a VM and starts it."""
        return cast(Outcome, self.call("CreateVm", {"mutation": mutation, "project": project, "name": name, "spec": spec, "stopped": stopped, "from": from_, "importDisks": import_disks, "diskImages": disk_images, "awaitsBlocks": awaits_blocks}))

    def get_adoptable_vm(self, *, host: str, domain: str) -> AdoptableVm:
        """Shows what a VM on a host would be like if it was adopted, and what it would lose."""
        return cast(AdoptableVm, self.call("GetAdoptableVm", {"host": host, "domain": domain}))

    def adopt_vm(self, *, mutation: Mutation | None = None, host: str, domain: str, project: str | None = None, name: str | None = None, accept_losses: bool | None = None) -> Outcome:
        """Adopts a VM that was on a host before the cluster knew it. Its guest keeps running, and nothing is copied."""
        return cast(Outcome, self.call("AdoptVm", {"mutation": mutation, "host": host, "domain": domain, "project": project, "name": name, "acceptLosses": accept_losses}))

    def get_vm(self, *, project: str | None = None, vm: str, freshness: Freshness | None = None, omit_secrets: bool | None = None) -> Vm:
        """Returns a VM."""
        return cast(Vm, self.call("GetVm", {"project": project, "vm": vm, "freshness": freshness, "omitSecrets": omit_secrets}))

    def list_vms(self, *, project: str | None = None, page: Page | None = None, freshness: Freshness | None = None, query: str | None = None, counts: bool | None = None, omit_secrets: bool | None = None) -> Rows[Vm]:
        """Lists VMs, a page at a time."""
        return self.rows("ListVms", "vms", {"project": project, "page": page, "freshness": freshness, "query": query, "counts": counts, "omitSecrets": omit_secrets})

    def update_vm(self, *, mutation: Mutation | None = None, project: str | None = None, vm: str, spec: VmSpec | None = None, etag: int | str | None = None, exact: bool | None = None, update_mask: str | None = None, spec_etag: int | str | None = None) -> Outcome:
        """Replaces the spec of a VM. restart_needed says whether a change waits for the next start."""
        return cast(Outcome, self.call("UpdateVm", {"mutation": mutation, "project": project, "vm": vm, "spec": spec, "etag": etag, "exact": exact, "updateMask": update_mask, "specEtag": spec_etag}))

    def rename_vm(self, *, mutation: Mutation | None = None, project: str | None = None, name: str, new_name: str | None = None) -> Outcome:
        """Gives the VM another name. Its guest keeps running, and keeps its host name."""
        return cast(Outcome, self.call("RenameVm", {"mutation": mutation, "project": project, "name": name, "newName": new_name}))

    def move_vm(self, *, mutation: Mutation | None = None, project: str | None = None, vm: str, to_project: str | None = None, new_name: str | None = None, network: str | None = None) -> Outcome:
        """Moves a stopped VM to another project, with its volumes and snapshots. Nothing is copied. Its backups stay in the old project, and it loses its start order."""
        return cast(Outcome, self.call("MoveVm", {"mutation": mutation, "project": project, "vm": vm, "toProject": to_project, "newName": new_name, "network": network}))

    def schedule_vm(self, *, mutation: Mutation | None = None, project: str | None = None, vm: str, schedule: VmSchedule | None = None) -> Outcome:
        """Sets or removes the times of the week at which the VM runs."""
        return cast(Outcome, self.call("ScheduleVm", {"mutation": mutation, "project": project, "vm": vm, "schedule": schedule}))

    def rebuild_vm(self, *, mutation: Mutation | None = None, project: str | None = None, name: str, image: str | None = None, user_data: str | None = None, user_data_bytes: str | None = None, etag: int | str | None = None) -> Outcome:
        """Replaces the content of the root disk with an image. A running guest is powered off, and started again. The VM keeps its id, name, MAC addresses, other disks, volumes and snapshots. For a day, a snapshot `replaced-N` keeps the disks as they were."""
        return cast(Outcome, self.call("RebuildVm", {"mutation": mutation, "project": project, "name": name, "image": image, "userData": user_data, "userDataBytes": user_data_bytes, "etag": etag}))

    def get_vm_defaults(self, *, project: str | None = None) -> VmDefaults:
        """Returns the values that the command line and the dashboard propose for a new VM of the project."""
        return cast(VmDefaults, self.call("GetVmDefaults", {"project": project}))

    def start_vm(self, *, mutation: Mutation | None = None, project: str | None = None, vm: str) -> Outcome:
        """Starts the guest."""
        return cast(Outcome, self.call("StartVm", {"mutation": mutation, "project": project, "vm": vm}))

    def rescue_vm(self, *, mutation: Mutation | None = None, project: str | None = None, vm: str) -> Outcome:
        """Starts a stopped guest from the CD in its first drive, until it is stopped again."""
        return cast(Outcome, self.call("RescueVm", {"mutation": mutation, "project": project, "vm": vm}))

    def stop_vm(self, *, mutation: Mutation | None = None, project: str | None = None, vm: str, force: bool | None = None) -> Outcome:
        """Shuts the guest down. If it has not ended after `stop-grace-ms`, it is powered off."""
        return cast(Outcome, self.call("StopVm", {"mutation": mutation, "project": project, "vm": vm, "force": force}))

    def reboot_vm(self, *, mutation: Mutation | None = None, project: str | None = None, vm: str, force: bool | None = None) -> Outcome:
        """Shuts the guest down and starts it again, with everything that was changed since its last start. If it has not shut down after `stop-grace-ms`, it is powered off."""
        return cast(Outcome, self.call("RebootVm", {"mutation": mutation, "project": project, "vm": vm, "force": force}))

    def pause_vm(self, *, mutation: Mutation | None = None, project: str | None = None, vm: str) -> Outcome:
        """Pauses the guest and keeps its memory."""
        return cast(Outcome, self.call("PauseVm", {"mutation": mutation, "project": project, "vm": vm}))

    def suspend_vm(self, *, mutation: Mutation | None = None, project: str | None = None, vm: str) -> Outcome:
        """Saves the guest's memory to a volume, and ends the guest. StartVm continues it. The VM keeps its capacity."""
        return cast(Outcome, self.call("SuspendVm", {"mutation": mutation, "project": project, "vm": vm}))

    def discard_vm_memory(self, *, mutation: Mutation | None = None, project: str | None = None, vm: str) -> Outcome:
        """Gives up the memory of a suspended VM. Its next start is a boot, as after a power failure."""
        return cast(Outcome, self.call("DiscardVmMemory", {"mutation": mutation, "project": project, "vm": vm}))

    def resume_vm(self, *, mutation: Mutation | None = None, project: str | None = None, vm: str) -> Outcome:
        """Resumes a paused guest."""
        return cast(Outcome, self.call("ResumeVm", {"mutation": mutation, "project": project, "vm": vm}))

    def act_on_vms(self, *, mutation: Mutation | None = None, project: str | None = None, action: str | None = None, vms: list[str] | None = None, filter: str | None = None, query: str | None = None, now: bool | None = None) -> Outcome:
        """Applies one action to many VMs, as one operation that can be cancelled. Each VM gets a child operation; a VM that refuses does not block the others."""
        return cast(Outcome, self.call("ActOnVms", {"mutation": mutation, "project": project, "action": action, "vms": vms, "filter": filter, "query": query, "now": now}))

    def get_console_log(self, *, project: str | None = None, vm: str, offset: int | str | None = None, bytes_max: int | None = None) -> ConsoleLog:
        """Returns the output of the guest's serial console. It may contain secrets, so this needs the role operator."""
        return cast(ConsoleLog, self.call("GetConsoleLog", {"project": project, "vm": vm, "offset": offset, "bytesMax": bytes_max}))

    def get_picture(self, *, project: str | None = None, vm: str) -> Picture:
        """Returns a picture of the guest's screen. It may show secrets, so this needs the role operator."""
        return cast(Picture, self.call("GetPicture", {"project": project, "vm": vm}))

    def create_ticket(self, *, project: str | None = None, vm: str, to: str | None = None) -> Ticket:
        """Creates a ticket for a websocket to the guest's serial console or screen. Browsers need it, since they cannot send a credential with a websocket."""
        return cast(Ticket, self.call("CreateTicket", {"project": project, "vm": vm, "to": to}))

    def get_vm_usage(self, *, project: str | None = None, vm: str) -> VmUsage:
        """Returns a running guest's resource usage, as measured by its host."""
        return cast(VmUsage, self.call("GetVmUsage", {"project": project, "vm": vm}))

    def migrate_vm(self, *, mutation: Mutation | None = None, project: str | None = None, vm: str, host: str | None = None, bandwidth_mib_per_second: int | None = None, downtime_ms: int | None = None, never_slow_down: bool | None = None, priority: int | None = None, remote: RemoteOptions | None = None, live: bool | None = None, cloud: CloudOptions | None = None) -> Outcome:
        """Migrates the VM to another host. A running guest is migrated live, with a short downtime at the end; if the migration fails, it keeps running where it is. A paused guest stays paused. For a stopped VM, only the disks are moved. A VM that migrates to another cluster reboots, and leaves a passive copy here."""
        return cast(Outcome, self.call("MigrateVm", {"mutation": mutation, "project": project, "vm": vm, "host": host, "bandwidthMibPerSecond": bandwidth_mib_per_second, "downtimeMs": downtime_ms, "neverSlowDown": never_slow_down, "priority": priority, "remote": remote, "live": live, "cloud": cloud}))

    def move_vm_disks(self, *, mutation: Mutation | None = None, project: str | None = None, vm: str, pool: str | None = None, encrypt: bool | None = None) -> Outcome:
        """Moves the VM's own disks to another storage pool, or from a pool to its host. The guest may run and write to them. If the operation is cancelled or fails, they stay where they were. Volumes are moved one by one, with MoveVolume."""
        return cast(Outcome, self.call("MoveVmDisks", {"mutation": mutation, "project": project, "vm": vm, "pool": pool, "encrypt": encrypt}))

    def explain_vm(self, *, project: str | None = None, vm: str, host: str | None = None, freshness: Freshness | None = None) -> ExplainVmResponse:
        """Explains placement: for each host, whether the VM would fit there now, and why not."""
        return cast(ExplainVmResponse, self.call("ExplainVm", {"project": project, "vm": vm, "host": host, "freshness": freshness}))

    def plan_vms(self, *, vms: list[WantedVm] | None = None, freshness: Freshness | None = None, exact: bool | None = None, networks: list[CreateNetworkRequest] | None = None, omit_secrets: bool | None = None) -> PlanVmsResponse:
        """Shows what creating or updating these VMs would do. It changes nothing. With the credential of a project, it does not show on which hosts they would run."""
        return cast(PlanVmsResponse, self.call("PlanVms", {"vms": vms, "freshness": freshness, "exact": exact, "networks": networks, "omitSecrets": omit_secrets}))

    def delete_vm(self, *, mutation: Mutation | None = None, project: str | None = None, vm: str, etag: int | str | None = None, now: bool | None = None) -> Outcome:
        """Ends the guest and deletes the VM with its disks."""
        return cast(Outcome, self.call("DeleteVm", {"mutation": mutation, "project": project, "vm": vm, "etag": etag, "now": now}))

    def create_backup(self, *, mutation: Mutation | None = None, project: str | None = None, vm: str | None = None, store: str | None = None, must_freeze: bool | None = None) -> Outcome:
        """Backs up all disks of a VM, even while its guest runs. The backup stays until a user deletes it."""
        return cast(Outcome, self.call("CreateBackup", {"mutation": mutation, "project": project, "vm": vm, "store": store, "mustFreeze": must_freeze}))

    def get_backup(self, *, freshness: Freshness | None = None, project: str | None = None, backup: str, omit_secrets: bool | None = None) -> Backup:
        """Returns a backup."""
        return cast(Backup, self.call("GetBackup", {"freshness": freshness, "project": project, "backup": backup, "omitSecrets": omit_secrets}))

    def list_backups(self, *, project: str | None = None, page: Page | None = None, freshness: Freshness | None = None, vm: str | None = None) -> Rows[Backup]:
        """Lists backups by VM, oldest first, a page at a time."""
        return self.rows("ListBackups", "backups", {"project": project, "page": page, "freshness": freshness, "vm": vm})

    def list_backup_statuses(self, *, project: str | None = None, page: Page | None = None, freshness: Freshness | None = None) -> Rows[BackupStatus]:
        """Lists how well each VM is backed up, those without a recent backup first."""
        return self.rows("ListBackupStatuses", "statuses", {"project": project, "page": page, "freshness": freshness})

    def restore_backup(self, *, mutation: Mutation | None = None, project: str | None = None, backup: str, store: str | None = None, new_vm: RestoreToNewVm | None = None, in_place: bool | None = None, attach: RestoreAsVolumes | None = None) -> Outcome:
        """Restores a backup. It is admitted like a new VM or new volumes."""
        return cast(Outcome, self.call("RestoreBackup", {"mutation": mutation, "project": project, "backup": backup, "store": store, "newVm": new_vm, "inPlace": in_place, "attach": attach}))

    def test_backup(self, *, mutation: Mutation | None = None, project: str | None = None, backup: str, store: str | None = None, console_text: str | None = None, timeout_seconds: int | None = None) -> Outcome:
        """Begins a boot test. The operation restores its VM; the result appears in the backup afterwards."""
        return cast(Outcome, self.call("TestBackup", {"mutation": mutation, "project": project, "backup": backup, "store": store, "consoleText": console_text, "timeoutSeconds": timeout_seconds}))

    def protect_backup(self, *, mutation: Mutation | None = None, project: str | None = None, backup: str, protected: bool | None = None) -> Outcome:
        """Protects a backup from its policy and from deletion, or ends that."""
        return cast(Outcome, self.call("ProtectBackup", {"mutation": mutation, "project": project, "backup": backup, "protected": protected}))

    def delete_backup(self, *, mutation: Mutation | None = None, project: str | None = None, backup: str) -> Outcome:
        """Deletes a backup from all stores that are not append-only. An admin can also name a backup of a cluster."""
        return cast(Outcome, self.call("DeleteBackup", {"mutation": mutation, "project": project, "backup": backup}))

    def set_backup_policy(self, *, mutation: Mutation | None = None, backup_policy: str, policy: BackupPolicy | None = None, etag: int | str | None = None, create_only: bool | None = None) -> Outcome:
        """Creates or replaces a policy. Its retention also applies to the backups that it has already made."""
        return cast(Outcome, self.call("SetBackupPolicy", {"mutation": mutation, "backupPolicy": backup_policy, "policy": policy, "etag": etag, "createOnly": create_only}))

    def get_backup_policy(self, *, backup_policy: str, freshness: Freshness | None = None) -> BackupPolicy:
        """Returns a policy."""
        return cast(BackupPolicy, self.call("GetBackupPolicy", {"backupPolicy": backup_policy, "freshness": freshness}))

    def list_backup_policies(self, *, page: Page | None = None, freshness: Freshness | None = None) -> Rows[BackupPolicy]:
        """Lists all policies by name."""
        return self.rows("ListBackupPolicies", "backupPolicies", {"page": page, "freshness": freshness})

    def delete_backup_policy(self, *, mutation: Mutation | None = None, backup_policy: str) -> Outcome:
        """Deletes a policy. Its backups and snapshots stay until a user deletes them."""
        return cast(Outcome, self.call("DeleteBackupPolicy", {"mutation": mutation, "backupPolicy": backup_policy}))

    def get_cluster(self, *, freshness: Freshness | None = None) -> Cluster:
        """Returns the state of the cluster. With the credential of a project, only which cluster it is, and its nodes with their API addresses."""
        return cast(Cluster, self.call("GetCluster", {"freshness": freshness}))

    def get_version(self) -> Version:
        """Returns the program's version. Needs no credential."""
        return cast(Version, self.call("GetVersion", {}))

    def remove_node(self, *, mutation: Mutation | None = None, node: str) -> Outcome:
        """Removes a node from the cluster. Its id is never used again."""
        return cast(Outcome, self.call("RemoveNode", {"mutation": mutation, "node": node}))

    def mark_node_far(self, *, mutation: Mutation | None = None, node: str, far: Far | None = None) -> Outcome:
        """Makes a node far, or changes the work that a far node takes. It is refused while one of its hosts has a VM that could not go there."""
        return cast(Outcome, self.call("MarkNodeFar", {"mutation": mutation, "node": node, "far": far}))

    def mark_node_near(self, *, mutation: Mutation | None = None, node: str) -> Outcome:
        """Makes a far node an ordinary one, which may vote and get any VM."""
        return cast(Outcome, self.call("MarkNodeNear", {"mutation": mutation, "node": node}))

    def transfer_leader(self, *, node: str | None = None) -> TransferLeaderResponse:
        """Transfers the leadership to another voter."""
        return cast(TransferLeaderResponse, self.call("TransferLeader", {"node": node}))

    def join(self, *, secret: str | None = None, name: str | None = None, peer_address: str | None = None, api_address: str | None = None, store_id: str | None = None, signing_request: str | None = None, protocol_max: int | None = None, wall_ms: int | str | None = None, hosts: list[JoiningHost] | None = None, far: Far | None = None) -> JoinResponse:
        """Adds a machine that has a join token to the cluster."""
        return cast(JoinResponse, self.call("Join", {"secret": secret, "name": name, "peerAddress": peer_address, "apiAddress": api_address, "storeId": store_id, "signingRequest": signing_request, "protocolMax": protocol_max, "wallMs": wall_ms, "hosts": hosts, "far": far}))

    def list_costs(self, *, project: str | None = None, month: str | None = None, by: str | None = None, days: bool | None = None, limit: int | None = None, freshness: Freshness | None = None) -> ListCostsResponse:
        """Returns the costs of a month, grouped. They are worked out from prices and times, and are not a provider's invoice."""
        return cast(ListCostsResponse, self.call("ListCosts", {"project": project, "month": month, "by": by, "days": days, "limit": limit, "freshness": freshness}))

    def list_host_prices(self, *, freshness: Freshness | None = None) -> ListHostPricesResponse:
        """Lists the prices of own hosts."""
        return cast(ListHostPricesResponse, self.call("ListHostPrices", {"freshness": freshness}))

    def set_host_prices(self, *, mutation: Mutation | None = None, hosts: list[str] | None = None, purchase_micros: int | str | None = None, years: int | None = None, bought_at: str | None = None, watts: int | None = None, monthly_micros: int | str | None = None, remove: bool | None = None) -> Outcome:
        """Sets, changes or removes the prices of own hosts, from now on."""
        return cast(Outcome, self.call("SetHostPrices", {"mutation": mutation, "hosts": hosts, "purchaseMicros": purchase_micros, "years": years, "boughtAt": bought_at, "watts": watts, "monthlyMicros": monthly_micros, "remove": remove}))

    def set_power_price(self, *, mutation: Mutation | None = None, micros_per_kwh: int | str | None = None) -> Outcome:
        """Sets the price of electricity for all own hosts, from now on."""
        return cast(Outcome, self.call("SetPowerPrice", {"mutation": mutation, "microsPerKwh": micros_per_kwh}))

    def compare_prices(self, *, vcpus: int | None = None, memory_mib: int | None = None, disk_mib: int | None = None, countries: list[str] | None = None, attested: list[str] | None = None, latency: list[str] | None = None, shared_cpus: bool | None = None, spot: bool | None = None, egress_gib: int | None = None, freshness: Freshness | None = None) -> ComparePricesResponse:
        """Prices a VM of a given size on own hosts and in every region of every provider."""
        return cast(ComparePricesResponse, self.call("ComparePrices", {"vcpus": vcpus, "memoryMib": memory_mib, "diskMib": disk_mib, "countries": countries, "attested": attested, "latency": latency, "sharedCpus": shared_cpus, "spot": spot, "egressGib": egress_gib, "freshness": freshness}))

    def list_deleted_vms(self, *, project: str | None = None, page: Page | None = None, freshness: Freshness | None = None) -> Rows[DeletedVm]:
        """Lists the VMs that can be brought back, by name."""
        return self.rows("ListDeletedVms", "deletedVms", {"project": project, "page": page, "freshness": freshness})

    def undelete_vm(self, *, mutation: Mutation | None = None, project: str | None = None, deleted_vm: str, name: str | None = None, stopped: bool | None = None) -> Outcome:
        """Brings a VM back with its disks, snapshots, volumes and MAC addresses. It is admitted like a new VM."""
        return cast(Outcome, self.call("UndeleteVm", {"mutation": mutation, "project": project, "deletedVm": deleted_vm, "name": name, "stopped": stopped}))

    def purge_vm(self, *, mutation: Mutation | None = None, project: str | None = None, deleted_vm: str) -> Outcome:
        """Removes the disks of a deleted VM now."""
        return cast(Outcome, self.call("PurgeVm", {"mutation": mutation, "project": project, "deletedVm": deleted_vm}))

    def get_host(self, *, host: str, freshness: Freshness | None = None) -> Host:
        """Returns a host."""
        return cast(Host, self.call("GetHost", {"host": host, "freshness": freshness}))

    def list_hosts(self, *, page: Page | None = None, freshness: Freshness | None = None) -> Rows[Host]:
        """Lists hosts, a page at a time."""
        return self.rows("ListHosts", "hosts", {"page": page, "freshness": freshness})

    def cordon_host(self, *, mutation: Mutation | None = None, host: str) -> Outcome:
        """Cordons a host: it gets no new VMs, and those on it stay."""
        return cast(Outcome, self.call("CordonHost", {"mutation": mutation, "host": host}))

    def drain_host(self, *, mutation: Mutation | None = None, host: str) -> Outcome:
        """Drains a host: it gets no new VMs, and those on it migrate to other hosts."""
        return cast(Outcome, self.call("DrainHost", {"mutation": mutation, "host": host}))

    def sleep_host(self, *, mutation: Mutation | None = None, host: str) -> Outcome:
        """Drains a host and powers it off until it is needed. The operation is the drain; the host's power shows the rest."""
        return cast(Outcome, self.call("SleepHost", {"mutation": mutation, "host": host}))

    def wake_host(self, *, mutation: Mutation | None = None, host: str, test: bool | None = None) -> Outcome:
        """Wakes a sleeping host, or keeps one from falling asleep. The host's power shows the progress."""
        return cast(Outcome, self.call("WakeHost", {"mutation": mutation, "host": host, "test": test}))

    def uncordon_host(self, *, mutation: Mutation | None = None, host: str) -> Outcome:
        """Opens a host for VMs again. VMs that have not begun to leave stay."""
        return cast(Outcome, self.call("UncordonHost", {"mutation": mutation, "host": host}))

    def preview_drain(self, *, host: str) -> PreviewDrainResponse:
        """Shows what a drain would do with each VM on the host."""
        return cast(PreviewDrainResponse, self.call("PreviewDrain", {"host": host}))

    def restore_host(self, *, mutation: Mutation | None = None, host: str) -> Outcome:
        """Uncordons a host and migrates back the VMs that a drain moved away. It skips VMs that a user has moved since. Each VM gets a child operation. One call migrates at most 1,024 VMs."""
        return cast(Outcome, self.call("RestoreHost", {"mutation": mutation, "host": host}))

    def label_host(self, *, mutation: Mutation | None = None, host: str, set: dict[str, str] | None = None, remove: list[str] | None = None) -> Outcome:
        """Adds, changes and removes labels of a host. VMs on it stay where they are."""
        return cast(Outcome, self.call("LabelHost", {"mutation": mutation, "host": host, "set": set, "remove": remove}))

    def update_host(self, *, mutation: Mutation | None = None, host: str, description: str | None = None, update_mask: str | None = None) -> Outcome:
        """Changes the description of a host."""
        return cast(Outcome, self.call("UpdateHost", {"mutation": mutation, "host": host, "description": description, "updateMask": update_mask}))

    def confirm_host_dead(self, *, mutation: Mutation | None = None, host: str) -> Outcome:
        """Confirms that a lost host is powered off, so its guests have ended and may start elsewhere. Call this only after checking the machine: a guest that still runs would run twice."""
        return cast(Outcome, self.call("ConfirmHostDead", {"mutation": mutation, "host": host}))

    def list_foreign_vms(self, *, host: str) -> ListForeignVmsResponse:
        """Lists the VMs on a host that do not belong to the cluster."""
        return cast(ListForeignVmsResponse, self.call("ListForeignVms", {"host": host}))

    def examine_host(self, *, host: str) -> ExamineHostResponse:
        """Has a host's node check its machine as `novacron doctor` does, and compare the kernel's limits with the guests that would fit. It changes nothing. Checks that pass are combined."""
        return cast(ExamineHostResponse, self.call("ExamineHost", {"host": host}))

    def list_host_devices(self, *, host: str) -> ListHostDevicesResponse:
        """Lists a host's devices, offered or not, and says why a guest cannot get one."""
        return cast(ListHostDevicesResponse, self.call("ListHostDevices", {"host": host}))

    def mark_device_cleaned(self, *, host: str, address: str | None = None) -> MarkDeviceCleanedResponse:
        """Confirms that a device has no data of its last project any more, so that any project may get it."""
        return cast(MarkDeviceCleanedResponse, self.call("MarkDeviceCleaned", {"host": host, "address": address}))

    def list_orphans(self, *, host: str) -> ListOrphansResponse:
        """Lists the disks on a host that belong to no VM there."""
        return cast(ListOrphansResponse, self.call("ListOrphans", {"host": host}))

    def delete_orphan(self, *, host: str, orphan: str, end_guest: bool | None = None) -> DeleteOrphanResponse:
        """Deletes orphaned disks for good."""
        return cast(DeleteOrphanResponse, self.call("DeleteOrphan", {"host": host, "orphan": orphan, "endGuest": end_guest}))

    def remove_host(self, *, mutation: Mutation | None = None, host: str) -> Outcome:
        """Removes a lost host that has no VMs."""
        return cast(Outcome, self.call("RemoveHost", {"mutation": mutation, "host": host}))

    def create_image(self, *, mutation: Mutation | None = None, name: str | None = None, files: list[ImageFile] | None = None, origin: str | None = None, holder: str | None = None, project: str | None = None, os: str | None = None) -> Outcome:
        """Creates an image from uploaded files. A retired image with the same name and files is put back into use."""
        return cast(Outcome, self.call("CreateImage", {"mutation": mutation, "name": name, "files": files, "origin": origin, "holder": holder, "project": project, "os": os}))

    def upload_image_piece(self, *, upload: str | None = None, size_bytes: int | str | None = None, offset: int | str | None = None, data: str | None = None, holder: str | None = None) -> UploadImagePieceResponse:
        """Uploads a file for an image that is created afterwards, a piece at a time, for clients that cannot stream. The response to the last piece has the file's SHA-256. A piece without a response can be sent again. Without a piece for 30 seconds, the upload is dropped."""
        return cast(UploadImagePieceResponse, self.call("UploadImagePiece", {"upload": upload, "sizeBytes": size_bytes, "offset": offset, "data": data, "holder": holder}))

    def get_image(self, *, image: str, freshness: Freshness | None = None, project: str | None = None) -> Image:
        """Returns an image."""
        return cast(Image, self.call("GetImage", {"image": image, "freshness": freshness, "project": project}))

    def list_images(self, *, page: Page | None = None, freshness: Freshness | None = None) -> Rows[Image]:
        """Lists images, a page at a time."""
        return self.rows("ListImages", "images", {"page": page, "freshness": freshness})

    def delete_image(self, *, mutation: Mutation | None = None, image: str, project: str | None = None, retire: bool | None = None) -> Outcome:
        """Deletes an image that no VM uses, or retires one that is in use."""
        return cast(Outcome, self.call("DeleteImage", {"mutation": mutation, "image": image, "project": project, "retire": retire}))

    def acquire_lock(self, *, mutation: Mutation | None = None, project: str | None = None, lock: str, owner: str | None = None, ttl_ms: int | str | None = None, wait_ms: int | str | None = None) -> AcquireLockResponse:
        """Acquires a lock, or waits for it. One call waits 30 s at most."""
        return cast(AcquireLockResponse, self.call("AcquireLock", {"mutation": mutation, "project": project, "lock": lock, "owner": owner, "ttlMs": ttl_ms, "waitMs": wait_ms}))

    def renew_lock(self, *, mutation: Mutation | None = None, project: str | None = None, lock: str, fence: int | str | None = None) -> Outcome:
        """Renews a lock. Refused if it is no longer held under this fence."""
        return cast(Outcome, self.call("RenewLock", {"mutation": mutation, "project": project, "lock": lock, "fence": fence}))

    def release_lock(self, *, mutation: Mutation | None = None, project: str | None = None, lock: str, fence: int | str | None = None) -> Outcome:
        """Releases a lock. Refused if it is no longer held under this fence."""
        return cast(Outcome, self.call("ReleaseLock", {"mutation": mutation, "project": project, "lock": lock, "fence": fence}))

    def get_lock(self, *, project: str | None = None, lock: str, freshness: Freshness | None = None) -> Lock:
        """Returns a lock that is held."""
        return cast(Lock, self.call("GetLock", {"project": project, "lock": lock, "freshness": freshness}))

    def list_locks(self, *, project: str | None = None, page: Page | None = None, freshness: Freshness | None = None) -> Rows[Lock]:
        """Lists the locks that are held in a project, a page at a time."""
        return self.rows("ListLocks", "locks", {"project": project, "page": page, "freshness": freshness})

    def get_operation(self, *, operation: str, freshness: Freshness | None = None) -> Operation:
        """Returns an operation."""
        return cast(Operation, self.call("GetOperation", {"operation": operation, "freshness": freshness}))

    def list_operations(self, *, page: Page | None = None, freshness: Freshness | None = None) -> Rows[Operation]:
        """Lists operations, a page at a time."""
        return self.rows("ListOperations", "operations", {"page": page, "freshness": freshness})

    def wait_operation(self, *, operation: str, timeout_ms: int | None = None) -> Operation:
        """Waits until an operation has ended."""
        return cast(Operation, self.call("WaitOperation", {"operation": operation, "timeoutMs": timeout_ms}))

    def cancel_operation(self, *, mutation: Mutation | None = None, operation: str) -> Outcome:
        """Cancels an operation; what it has done so far is undone."""
        return cast(Outcome, self.call("CancelOperation", {"mutation": mutation, "operation": operation}))

    def retry_operation(self, *, mutation: Mutation | None = None, operation: str) -> Outcome:
        """Retries a stuck operation from its first step."""
        return cast(Outcome, self.call("RetryOperation", {"mutation": mutation, "operation": operation}))

    def resume_operation(self, *, mutation: Mutation | None = None, operation: str) -> Outcome:
        """Continues a stuck operation at its current step."""
        return cast(Outcome, self.call("ResumeOperation", {"mutation": mutation, "operation": operation}))

    def abandon_operation(self, *, mutation: Mutation | None = None, operation: str) -> Outcome:
        """Abandons a stuck operation and restores the previous desired state."""
        return cast(Outcome, self.call("AbandonOperation", {"mutation": mutation, "operation": operation}))

    def probe_hosts(self, *, mutation: Mutation | None = None, hosts: list[str] | None = None, class_: str | None = None) -> Outcome:
        """Checks whether the drivers of hosts respond. Each host gets a child operation."""
        return cast(Outcome, self.call("ProbeHosts", {"mutation": mutation, "hosts": hosts, "class": class_}))

    def list_queues(self, *, freshness: Freshness | None = None) -> ListQueuesResponse:
        """Lists the classes of operations, with their queues and workers."""
        return cast(ListQueuesResponse, self.call("ListQueues", {"freshness": freshness}))

    def list_events(self, *, since_revision: int | str | None = None, limit: int | None = None, since: str | None = None, kinds: list[str] | None = None, name: str | None = None, by: str | None = None, until: str | None = None, until_revision: int | str | None = None, object: str | None = None, project: str | None = None, before: bool | None = None, omit_secrets: bool | None = None) -> ListEventsResponse:
        """Lists the newest events. VMs and hosts are shown as they were then. A VM's phase or spec is empty if it depends on events that are no longer kept."""
        return cast(ListEventsResponse, self.call("ListEvents", {"sinceRevision": since_revision, "limit": limit, "since": since, "kinds": kinds, "name": name, "by": by, "until": until, "untilRevision": until_revision, "object": object, "project": project, "before": before, "omitSecrets": omit_secrets}))

    def get_vm_forecast(self, *, project: str | None = None, vm: str, freshness: Freshness | None = None) -> Forecast:
        """Returns a VM's expected usage for the next day, and yesterday's forecast with the measured usage."""
        return cast(Forecast, self.call("GetVmForecast", {"project": project, "vm": vm, "freshness": freshness}))

    def get_host_forecast(self, *, host: str, freshness: Freshness | None = None) -> Forecast:
        """Returns a host's expected usage for the next day, and yesterday's forecast with the measured usage."""
        return cast(Forecast, self.call("GetHostForecast", {"host": host, "freshness": freshness}))

    def get_capacity_forecast(self, *, add_hosts: int | None = None, like_host: str | None = None, add_vms: int | None = None, vm_vcpus: int | None = None, vm_memory_mib: int | str | None = None, vm_disk_mib: int | str | None = None, reserve_hosts: int | None = None, freshness: Freshness | None = None) -> CapacityForecast:
        """Returns when memory, CPUs and disk space will be fully allocated, also with more or fewer hosts or more VMs."""
        return cast(CapacityForecast, self.call("GetCapacityForecast", {"addHosts": add_hosts, "likeHost": like_host, "addVms": add_vms, "vmVcpus": vm_vcpus, "vmMemoryMib": vm_memory_mib, "vmDiskMib": vm_disk_mib, "reserveHosts": reserve_hosts, "freshness": freshness}))

    def check_guest_access(self, *, project: str | None = None, vm: str) -> CheckGuestAccessResponse:
        """Fails with NO_GUEST_ACCESS if the VM's host serves neither these calls nor AttachSsh. The guest is not contacted."""
        return cast(CheckGuestAccessResponse, self.call("CheckGuestAccess", {"project": project, "vm": vm}))

    def run_guest_command(self, *, project: str | None = None, vm: str, command: list[str] | None = None, stdin: str | None = None, timeout_seconds: int | None = None) -> RunGuestCommandResponse:
        """Runs a command and waits for its end. A repeated call runs it again."""
        return cast(RunGuestCommandResponse, self.call("RunGuestCommand", {"project": project, "vm": vm, "command": command, "stdin": stdin, "timeoutSeconds": timeout_seconds}))

    def read_guest_file(self, *, project: str | None = None, vm: str, path: str | None = None, offset: int | str | None = None) -> ReadGuestFileResponse:
        """Reads a chunk of a file."""
        return cast(ReadGuestFileResponse, self.call("ReadGuestFile", {"project": project, "vm": vm, "path": path, "offset": offset}))

    def write_guest_file(self, *, project: str | None = None, vm: str, path: str | None = None, name: str | None = None, upload: int | str | None = None, offset: int | str | None = None, data: str | None = None, step: str | None = None, mode: int | None = None) -> WriteGuestFileResponse:
        """Writes a chunk of a file. After a failure, discard the upload and begin another."""
        return cast(WriteGuestFileResponse, self.call("WriteGuestFile", {"project": project, "vm": vm, "path": path, "name": name, "upload": upload, "offset": offset, "data": data, "step": step, "mode": mode}))

    def create_issuer(self, *, mutation: Mutation | None = None, name: str | None = None, url: str | None = None, client_id: str | None = None, client_secret: str | None = None, groups_claim: str | None = None, scopes: str | None = None) -> Outcome:
        """Adds an issuer. The node asks it for its configuration first."""
        return cast(Outcome, self.call("CreateIssuer", {"mutation": mutation, "name": name, "url": url, "clientId": client_id, "clientSecret": client_secret, "groupsClaim": groups_claim, "scopes": scopes}))

    def get_issuer(self, *, issuer: str, freshness: Freshness | None = None) -> Issuer:
        """Returns an issuer, without its client secret."""
        return cast(Issuer, self.call("GetIssuer", {"issuer": issuer, "freshness": freshness}))

    def list_issuers(self, *, page: Page | None = None, freshness: Freshness | None = None) -> Rows[Issuer]:
        """Lists issuers by name."""
        return self.rows("ListIssuers", "issuers", {"page": page, "freshness": freshness})

    def update_issuer(self, *, mutation: Mutation | None = None, issuer: str, client_id: str | None = None, client_secret: str | None = None, groups_claim: str | None = None, scopes: str | None = None, etag: int | str | None = None, update_mask: str | None = None) -> Outcome:
        """Changes an issuer. Its URL cannot change, since it is part of its users' identities."""
        return cast(Outcome, self.call("UpdateIssuer", {"mutation": mutation, "issuer": issuer, "clientId": client_id, "clientSecret": client_secret, "groupsClaim": groups_claim, "scopes": scopes, "etag": etag, "updateMask": update_mask}))

    def delete_issuer(self, *, mutation: Mutation | None = None, issuer: str) -> Outcome:
        """Deletes an issuer and its members. Users who signed in with it are signed out."""
        return cast(Outcome, self.call("DeleteIssuer", {"mutation": mutation, "issuer": issuer}))

    def add_member(self, *, mutation: Mutation | None = None, issuer: str | None = None, user: str | None = None, group: str | None = None, role: str | None = None, project: str | None = None, only: str | None = None, labels: dict[str, str] | None = None) -> Outcome:
        """Gives a user or a group a role. It replaces any role that they have there; users who signed in with the old role must sign in again."""
        return cast(Outcome, self.call("AddMember", {"mutation": mutation, "issuer": issuer, "user": user, "group": group, "role": role, "project": project, "only": only, "labels": labels}))

    def get_member(self, *, issuer: str | None = None, user: str | None = None, group: str | None = None, project: str | None = None, freshness: Freshness | None = None) -> Member:
        """Returns the role of a user or a group."""
        return cast(Member, self.call("GetMember", {"issuer": issuer, "user": user, "group": group, "project": project, "freshness": freshness}))

    def list_members(self, *, page: Page | None = None, freshness: Freshness | None = None) -> Rows[Member]:
        """Lists members."""
        return self.rows("ListMembers", "members", {"page": page, "freshness": freshness})

    def remove_member(self, *, mutation: Mutation | None = None, issuer: str | None = None, user: str | None = None, group: str | None = None, project: str | None = None) -> Outcome:
        """Removes the role of a user or a group. Users who signed in with it are signed out."""
        return cast(Outcome, self.call("RemoveMember", {"mutation": mutation, "issuer": issuer, "user": user, "group": group, "project": project}))

    def set_migration_policy(self, *, mutation: Mutation | None = None, migration_policy: str, policy: MigrationPolicy | None = None, etag: int | str | None = None, create_only: bool | None = None) -> Outcome:
        """Creates or replaces a policy. It applies to migrations that are requested from then on."""
        return cast(Outcome, self.call("SetMigrationPolicy", {"mutation": mutation, "migrationPolicy": migration_policy, "policy": policy, "etag": etag, "createOnly": create_only}))

    def get_migration_policy(self, *, migration_policy: str, freshness: Freshness | None = None) -> MigrationPolicy:
        """Returns a policy."""
        return cast(MigrationPolicy, self.call("GetMigrationPolicy", {"migrationPolicy": migration_policy, "freshness": freshness}))

    def list_migration_policies(self, *, page: Page | None = None, freshness: Freshness | None = None) -> Rows[MigrationPolicy]:
        """Lists all policies by name."""
        return self.rows("ListMigrationPolicies", "migrationPolicies", {"page": page, "freshness": freshness})

    def delete_migration_policy(self, *, mutation: Mutation | None = None, migration_policy: str) -> Outcome:
        """Deletes a policy. Migrations that were requested under it still follow it."""
        return cast(Outcome, self.call("DeleteMigrationPolicy", {"mutation": mutation, "migrationPolicy": migration_policy}))

    def get_vm_metrics(self, *, project: str | None = None, vm: str, since_seconds: int | None = None, step_seconds: int | None = None, freshness: Freshness | None = None, from_: int | str | None = None, until: int | str | None = None) -> Series:
        """Returns a VM's usage over time, on all hosts it was on."""
        return cast(Series, self.call("GetVmMetrics", {"project": project, "vm": vm, "sinceSeconds": since_seconds, "stepSeconds": step_seconds, "freshness": freshness, "from": from_, "until": until}))

    def get_host_metrics(self, *, host: str, since_seconds: int | None = None, step_seconds: int | None = None, freshness: Freshness | None = None, from_: int | str | None = None, until: int | str | None = None) -> Series:
        """Returns a host's usage over time."""
        return cast(Series, self.call("GetHostMetrics", {"host": host, "sinceSeconds": since_seconds, "stepSeconds": step_seconds, "freshness": freshness, "from": from_, "until": until}))

    def get_usage_history(self, *, project: str | None = None, filter: str | None = None, query: str | None = None, group_by: str | None = None, from_: int | str | None = None, until: int | str | None = None, parts: list[str] | None = None, step_seconds: int | None = None, freshness: Freshness | None = None) -> UsageHistory:
        """Returns the usage of many VMs over time: their sum, and the largest of them. Deleted VMs are not counted."""
        return cast(UsageHistory, self.call("GetUsageHistory", {"project": project, "filter": filter, "query": query, "groupBy": group_by, "from": from_, "until": until, "parts": parts, "stepSeconds": step_seconds, "freshness": freshness}))

    def list_vm_use(self, *, project: str | None = None, freshness: Freshness | None = None, order_by: str | None = None, limit: int | None = None, filter: str | None = None, query: str | None = None) -> ListUseResponse:
        """Lists the current usage of running VMs."""
        return cast(ListUseResponse, self.call("ListVmUse", {"project": project, "freshness": freshness, "orderBy": order_by, "limit": limit, "filter": filter, "query": query}))

    def list_host_use(self, *, project: str | None = None, freshness: Freshness | None = None, order_by: str | None = None, limit: int | None = None, filter: str | None = None, query: str | None = None) -> ListUseResponse:
        """Lists the current usage of hosts."""
        return cast(ListUseResponse, self.call("ListHostUse", {"project": project, "freshness": freshness, "orderBy": order_by, "limit": limit, "filter": filter, "query": query}))

    def list_orphaned_disks(self) -> ListOrphanedDisksResponse:
        """Lists the orphans on all hosts and in all pools."""
        return cast(ListOrphanedDisksResponse, self.call("ListOrphanedDisks", {}))

    def adopt_orphaned_disk(self, *, mutation: Mutation | None = None, host: str, orphan: str, project: str | None = None, name: str | None = None, spec: VmSpec | None = None, stopped: bool | None = None, end_guest: bool | None = None, force: bool | None = None) -> Outcome:
        """Makes an orphan a VM or a volume again, with its snapshots."""
        return cast(Outcome, self.call("AdoptOrphanedDisk", {"mutation": mutation, "host": host, "orphan": orphan, "project": project, "name": name, "spec": spec, "stopped": stopped, "endGuest": end_guest, "force": force}))

    def delete_orphaned_disk(self, *, host: str, orphan: str, end_guest: bool | None = None, force: bool | None = None) -> DeleteOrphanedDiskResponse:
        """Deletes an orphan for good."""
        return cast(DeleteOrphanedDiskResponse, self.call("DeleteOrphanedDisk", {"host": host, "orphan": orphan, "endGuest": end_guest, "force": force}))

    def get_territory(self, *, territory: str, freshness: Freshness | None = None) -> Territory:
        """Returns a territory."""
        return cast(Territory, self.call("GetTerritory", {"territory": territory, "freshness": freshness}))

    def list_territories(self, *, freshness: Freshness | None = None) -> ListTerritoriesResponse:
        """Lists the territories."""
        return cast(ListTerritoriesResponse, self.call("ListTerritories", {"freshness": freshness}))

    def set_territory(self, *, mutation: Mutation | None = None, territory: str, add: list[str] | None = None, remove: list[str] | None = None) -> Outcome:
        """Creates a territory, or changes its countries."""
        return cast(Outcome, self.call("SetTerritory", {"mutation": mutation, "territory": territory, "add": add, "remove": remove}))

    def delete_territory(self, *, mutation: Mutation | None = None, territory: str) -> Outcome:
        """Deletes a territory that no VM names."""
        return cast(Outcome, self.call("DeleteTerritory", {"mutation": mutation, "territory": territory}))

    def get_location(self, *, location: str, freshness: Freshness | None = None) -> Location:
        """Returns a location."""
        return cast(Location, self.call("GetLocation", {"location": location, "freshness": freshness}))

    def list_locations(self, *, freshness: Freshness | None = None) -> ListLocationsResponse:
        """Lists the locations."""
        return cast(ListLocationsResponse, self.call("ListLocations", {"freshness": freshness}))

    def set_location(self, *, mutation: Mutation | None = None, location: str, at: str | None = None, address: str | None = None, ms: dict[str, int] | None = None, unset: list[str] | None = None) -> Outcome:
        """Creates or changes a location."""
        return cast(Outcome, self.call("SetLocation", {"mutation": mutation, "location": location, "at": at, "address": address, "ms": ms, "unset": unset}))

    def delete_location(self, *, mutation: Mutation | None = None, location: str) -> Outcome:
        """Deletes a location that no VM names."""
        return cast(Outcome, self.call("DeleteLocation", {"mutation": mutation, "location": location}))

    def plan_changes(self, *, calls: list[PlannedCall] | None = None) -> PlanChangesResponse:
        """Makes calls one after the other on a copy of the state, and changes nothing. So it can check a replacement, and show an object as a change would leave it. Each call needs its own role."""
        return cast(PlanChangesResponse, self.call("PlanChanges", {"calls": calls}))

    def create_pool(self, *, mutation: Mutation | None = None, name: str | None = None, location: str | None = None, only_hosts: list[str] | None = None) -> Outcome:
        """Adds a pool. One of its hosts checks the location first, and marks it as a pool. A pool that exists keeps its disks."""
        return cast(Outcome, self.call("CreatePool", {"mutation": mutation, "name": name, "location": location, "onlyHosts": only_hosts}))

    def update_pool(self, *, mutation: Mutation | None = None, pool: str, only_hosts: list[str] | None = None, etag: int | str | None = None, update_mask: str | None = None) -> Outcome:
        """Changes the hosts of a pool."""
        return cast(Outcome, self.call("UpdatePool", {"mutation": mutation, "pool": pool, "onlyHosts": only_hosts, "etag": etag, "updateMask": update_mask}))

    def delete_pool(self, *, mutation: Mutation | None = None, pool: str) -> Outcome:
        """Takes a pool without disks from its hosts. Nothing is deleted on its storage."""
        return cast(Outcome, self.call("DeletePool", {"mutation": mutation, "pool": pool}))

    def get_pool(self, *, pool: str, freshness: Freshness | None = None) -> Pool:
        """Returns a pool."""
        return cast(Pool, self.call("GetPool", {"pool": pool, "freshness": freshness}))

    def list_pools(self, *, page: Page | None = None, freshness: Freshness | None = None) -> Rows[Pool]:
        """Lists pools, a page at a time."""
        return self.rows("ListPools", "pools", {"page": page, "freshness": freshness})

    def create_provider(self, *, mutation: Mutation | None = None, name: str | None = None, kind: str | None = None, endpoint: str | None = None, regions: list[str] | None = None, credentials: str | None = None, profile: str | None = None, vcpus_max: int | None = None, price_max_micros_per_hour: int | str | None = None, options: dict[str, str] | None = None, proxy_password: str | None = None, node_role: bool | None = None) -> Outcome:
        """Adds an account, after verifying its credentials. Its zones become hosts."""
        return cast(Outcome, self.call("CreateProvider", {"mutation": mutation, "name": name, "kind": kind, "endpoint": endpoint, "regions": regions, "credentials": credentials, "profile": profile, "vcpusMax": vcpus_max, "priceMaxMicrosPerHour": price_max_micros_per_hour, "options": options, "proxyPassword": proxy_password, "nodeRole": node_role}))

    def get_provider(self, *, provider: str, freshness: Freshness | None = None) -> Provider:
        """Returns a provider, with what is rented there and what it costs."""
        return cast(Provider, self.call("GetProvider", {"provider": provider, "freshness": freshness}))

    def list_providers(self, *, page: Page | None = None, freshness: Freshness | None = None) -> Rows[Provider]:
        """Lists providers, a page at a time."""
        return self.rows("ListProviders", "providers", {"page": page, "freshness": freshness})

    def update_provider(self, *, mutation: Mutation | None = None, provider: str, credentials: str | None = None, profile: str | None = None, vcpus_max: int | None = None, price_max_micros_per_hour: int | str | None = None, etag: int | str | None = None, budget: BudgetChange | None = None, options: dict[str, str] | None = None, proxy_password: str | None = None, node_role: bool | None = None, update_mask: str | None = None, regions: list[str] | None = None) -> Outcome:
        """Changes the limits, budget, regions, options or credentials of a provider. They apply from the next call to the cloud."""
        return cast(Outcome, self.call("UpdateProvider", {"mutation": mutation, "provider": provider, "credentials": credentials, "profile": profile, "vcpusMax": vcpus_max, "priceMaxMicrosPerHour": price_max_micros_per_hour, "etag": etag, "budget": budget, "options": options, "proxyPassword": proxy_password, "nodeRole": node_role, "updateMask": update_mask, "regions": regions}))

    def get_mapped_image(self, *, provider: str, region: str, image: str, freshness: Freshness | None = None) -> MappedImage:
        """Returns the provider's name for an image in a region."""
        return cast(MappedImage, self.call("GetMappedImage", {"provider": provider, "region": region, "image": image, "freshness": freshness}))

    def map_image(self, *, mutation: Mutation | None = None, provider: str, region: str | None = None, image: str | None = None, called: str | None = None) -> Outcome:
        """Sets the provider's name for an image in a region, so that VMs with that image can be rented there."""
        return cast(Outcome, self.call("MapImage", {"mutation": mutation, "provider": provider, "region": region, "image": image, "called": called}))

    def adjust_prices(self, *, mutation: Mutation | None = None, provider: str, percent: int | None = None) -> Outcome:
        """Corrects all list prices of a provider, for a discount or a surcharge. Reading new prices does not undo it."""
        return cast(Outcome, self.call("AdjustPrices", {"mutation": mutation, "provider": provider, "percent": percent}))

    def set_price(self, *, mutation: Mutation | None = None, provider: str, region: str | None = None, machine: str | None = None, price_micros_per_hour: int | str | None = None) -> Outcome:
        """Sets what a machine type of a region costs. Reading new prices does not undo it, and AdjustPrices does not change it."""
        return cast(Outcome, self.call("SetPrice", {"mutation": mutation, "provider": provider, "region": region, "machine": machine, "priceMicrosPerHour": price_micros_per_hour}))

    def set_extra_price(self, *, mutation: Mutation | None = None, provider: str, extra: str | None = None, micros: int | str | None = None) -> Outcome:
        """Sets what disks, addresses or egress cost in all regions of a provider. Reading new prices does not undo it."""
        return cast(Outcome, self.call("SetExtraPrice", {"mutation": mutation, "provider": provider, "extra": extra, "micros": micros}))

    def get_currency(self, *, freshness: Freshness | None = None) -> Currency:
        """Returns the currency of all prices and limits."""
        return cast(Currency, self.call("GetCurrency", {"freshness": freshness}))

    def set_currency(self, *, mutation: Mutation | None = None, code: str | None = None, dollar_micros: int | str | None = None) -> Outcome:
        """Sets the currency of all prices and limits, or only a new rate for it. Another currency can be set only while there are no providers, limits, budgets or prices of hosts. Bills are converted."""
        return cast(Outcome, self.call("SetCurrency", {"mutation": mutation, "code": code, "dollarMicros": dollar_micros}))

    def confirm_provider(self, *, mutation: Mutation | None = None, provider: str) -> Outcome:
        """Confirms, after the cluster was recovered or restored, that no other cluster uses the account any more. Until then nothing is changed there: both clusters would rent and delete the same machines."""
        return cast(Outcome, self.call("ConfirmProvider", {"mutation": mutation, "provider": provider}))

    def delete_provider(self, *, mutation: Mutation | None = None, provider: str, abandon: bool | None = None) -> Outcome:
        """Removes a provider where nothing is rented, with its credentials."""
        return cast(Outcome, self.call("DeleteProvider", {"mutation": mutation, "provider": provider, "abandon": abandon}))

    def upload_image(self, *, provider: str, region: str | None = None, image: str | None = None) -> Outcome:
        """Uploads the disk of an image to a region, and maps the image. OpenStack, Azure, Proxmox VE and other NovaCron clusters accept disks. Returns when the upload is complete. If the call is interrupted, repeat it: a disk that the account has already is not uploaded again."""
        return cast(Outcome, self.call("UploadImage", {"provider": provider, "region": region, "image": image}))

    def list_offers(self, *, provider: str, region: str | None = None, vcpus: int | None = None, memory_mib: int | None = None, freshness: Freshness | None = None) -> ListOffersResponse:
        """Lists the machine types of a provider with their prices."""
        return cast(ListOffersResponse, self.call("ListOffers", {"provider": provider, "region": region, "vcpus": vcpus, "memoryMib": memory_mib, "freshness": freshness}))

    def create_receiver(self, *, mutation: Mutation | None = None, name: str | None = None, kind: str | None = None, url: str | None = None, from_: str | None = None, to: list[str] | None = None, user: str | None = None, password: str | None = None, bearer_token: str | None = None, ca_pem: str | None = None, min_severity: str | None = None) -> Outcome:
        """Adds a receiver. It gets the alerts that change from now on. A password, a token or a URL with a path is a secret, and needs the cluster's data key."""
        return cast(Outcome, self.call("CreateReceiver", {"mutation": mutation, "name": name, "kind": kind, "url": url, "from": from_, "to": to, "user": user, "password": password, "bearerToken": bearer_token, "caPem": ca_pem, "minSeverity": min_severity}))

    def get_receiver(self, *, receiver: str, freshness: Freshness | None = None) -> Receiver:
        """Returns a receiver of the cluster, without its secrets."""
        return cast(Receiver, self.call("GetReceiver", {"receiver": receiver, "freshness": freshness}))

    def list_receivers(self, *, page: Page | None = None, freshness: Freshness | None = None) -> Rows[Receiver]:
        """Lists the receivers of the cluster, and those in the responding node's `cluster.toml`."""
        return self.rows("ListReceivers", "receivers", {"page": page, "freshness": freshness})

    def update_receiver(self, *, mutation: Mutation | None = None, receiver: str, url: str | None = None, from_: str | None = None, to: list[str] | None = None, user: str | None = None, password: str | None = None, bearer_token: str | None = None, ca_pem: str | None = None, min_severity: str | None = None, etag: int | str | None = None, update_mask: str | None = None) -> Outcome:
        """Changes a receiver."""
        return cast(Outcome, self.call("UpdateReceiver", {"mutation": mutation, "receiver": receiver, "url": url, "from": from_, "to": to, "user": user, "password": password, "bearerToken": bearer_token, "caPem": ca_pem, "minSeverity": min_severity, "etag": etag, "updateMask": update_mask}))

    def delete_receiver(self, *, mutation: Mutation | None = None, receiver: str) -> Outcome:
        """Deletes a receiver."""
        return cast(Outcome, self.call("DeleteReceiver", {"mutation": mutation, "receiver": receiver}))

    def get_recovery(self, *, number: int, freshness: Freshness | None = None) -> Recovery:
        """Returns a recovery or a rehearsal."""
        return cast(Recovery, self.call("GetRecovery", {"number": number, "freshness": freshness}))

    def list_recoveries(self, *, page: Page | None = None, freshness: Freshness | None = None) -> Rows[Recovery]:
        """Lists the last recoveries and rehearsals."""
        return self.rows("ListRecoveries", "recoveries", {"page": page, "freshness": freshness})

    def plan_recovery(self, *, options: RecoveryOptions | None = None) -> Recovery:
        """Returns the VMs, the age of their data and the price of a recovery or a rehearsal. It changes nothing."""
        return cast(Recovery, self.call("PlanRecovery", {"options": options}))

    def start_recovery(self, *, mutation: Mutation | None = None, options: RecoveryOptions | None = None, site_is_off: bool | None = None, price_max_micros_per_hour: int | str | None = None) -> Outcome:
        """Begins a recovery or a rehearsal. The outcome's object is its number."""
        return cast(Outcome, self.call("StartRecovery", {"mutation": mutation, "options": options, "siteIsOff": site_is_off, "priceMaxMicrosPerHour": price_max_micros_per_hour}))

    def cancel_recovery(self, *, mutation: Mutation | None = None, number: int) -> Outcome:
        """Ends one early. A rehearsal removes its copies and hosts. A recovery keeps its hosts, and the restores it has begun."""
        return cast(Outcome, self.call("CancelRecovery", {"mutation": mutation, "number": number}))

    def estimate_migration(self, *, project: str | None = None, vm: str, host: str | None = None, cloud: CloudOptions | None = None) -> MigrationEstimate:
        """Returns the machine and the price of a migration to or from a cloud."""
        return cast(MigrationEstimate, self.call("EstimateMigration", {"project": project, "vm": vm, "host": host, "cloud": cloud}))

    def get_migration_script(self, *, project: str | None = None, vm: str) -> MigrationScript:
        """Returns the script for which a migration to or from a cloud waits. It checks and prepares the guest, and starts the disk agent."""
        return cast(MigrationScript, self.call("GetMigrationScript", {"project": project, "vm": vm}))

    def activate_vm(self, *, mutation: Mutation | None = None, project: str | None = None, vm: str, import_fence: int | str | None = None) -> Outcome:
        """Makes a passive copy the active VM, and leaves it stopped. The caller confirms that the VM runs in no other cluster, and will not start there. It is refused if another cluster responds that it has the VM."""
        return cast(Outcome, self.call("ActivateVm", {"mutation": mutation, "project": project, "vm": vm, "importFence": import_fence}))

    def send_order(self, *, mutation: Mutation | None = None, project: str | None = None, vm: str, term: int | str | None = None, order: str | None = None, rebuilt_from: str | None = None) -> Outcome:
        """Carries out the next step of an incoming migration. A repeated order changes nothing."""
        return cast(Outcome, self.call("SendOrder", {"mutation": mutation, "project": project, "vm": vm, "term": term, "order": order, "rebuiltFrom": rebuilt_from}))

    def get_incoming_vm(self, *, project: str | None = None, vm: str) -> IncomingVm:
        """Returns the progress of an incoming migration."""
        return cast(IncomingVm, self.call("GetIncomingVm", {"project": project, "vm": vm}))

    def check_terms(self, *, project: str | None = None, terms: dict[str, int | str] | None = None) -> CheckTermsResponse:
        """Returns the VMs that the caller's cluster may no longer run. The source of a standby asks with each plan."""
        return cast(CheckTermsResponse, self.call("CheckTerms", {"project": project, "terms": terms}))

    def write_blocks(self, *, project: str | None = None, vm: str, fence: int | str | None = None, part: str | None = None, extents: list[BlockExtent] | None = None, data: str | None = None, last: bool | None = None) -> WriteBlocksResponse:
        """Writes blocks durably to a passive copy. A request has at most 3 MiB of data in gRPC, and 1 MiB in all in REST."""
        return cast(WriteBlocksResponse, self.call("WriteBlocks", {"project": project, "vm": vm, "fence": fence, "part": part, "extents": extents, "data": data, "last": last}))

    def get_rented_host(self, *, host: str, freshness: Freshness | None = None) -> RentedHost:
        """Returns a rented host."""
        return cast(RentedHost, self.call("GetRentedHost", {"host": host, "freshness": freshness}))

    def list_rented_hosts(self, *, page: Page | None = None, freshness: Freshness | None = None) -> Rows[RentedHost]:
        """Lists the rented hosts."""
        return self.rows("ListRentedHosts", "rentedHosts", {"page": page, "freshness": freshness})

    def rent_host(self, *, mutation: Mutation | None = None, provider: str | None = None, name: str | None = None, vcpus: int | None = None, memory_mib: int | None = None, disk_mib: int | None = None, image: str | None = None, region: str | None = None, zone: str | None = None, machine: str | None = None, price_max_micros_per_hour: int | str | None = None, far: Far | None = None, until: str | None = None, ignore_places: bool | None = None) -> Outcome:
        """Rents a host. Its status shows the progress. A warning names its machine and the price, also in a dry run."""
        return cast(Outcome, self.call("RentHost", {"mutation": mutation, "provider": provider, "name": name, "vcpus": vcpus, "memoryMib": memory_mib, "diskMib": disk_mib, "image": image, "region": region, "zone": zone, "machine": machine, "priceMaxMicrosPerHour": price_max_micros_per_hour, "far": far, "until": until, "ignorePlaces": ignore_places}))

    def return_host(self, *, mutation: Mutation | None = None, host: str, discard_disks: bool | None = None) -> Outcome:
        """Migrates the VMs away from a rented host, and deletes its machine once that has no disks left."""
        return cast(Outcome, self.call("ReturnHost", {"mutation": mutation, "host": host, "discardDisks": discard_disks}))

    def keep_host(self, *, mutation: Mutation | None = None, host: str, until: str | None = None) -> Outcome:
        """Changes the end of a rented host, and cancels its return."""
        return cast(Outcome, self.call("KeepHost", {"mutation": mutation, "host": host, "until": until}))

    def trust_provider(self, *, mutation: Mutation | None = None, provider: str, hosts: bool | None = None) -> Outcome:
        """Allows or forbids rented hosts at a provider. Whoever can read the disk of one owns the cluster and its backups."""
        return cast(Outcome, self.call("TrustProvider", {"mutation": mutation, "provider": provider, "hosts": hosts}))

    def get_replica(self, *, project: str | None = None, vm: str, freshness: Freshness | None = None) -> Replica:
        """Returns a VM's replica. Not found if the VM neither has nor needs one."""
        return cast(Replica, self.call("GetReplica", {"project": project, "vm": vm, "freshness": freshness}))

    def list_replicas(self, *, project: str | None = None, page: Page | None = None, freshness: Freshness | None = None) -> Rows[Replica]:
        """Lists the replicas of the VMs that have or need one, by name."""
        return self.rows("ListReplicas", "replicas", {"project": project, "page": page, "freshness": freshness})

    def update_replica(self, *, mutation: Mutation | None = None, project: str | None = None, vm: str) -> Outcome:
        """Requests an update now. It is complete when `updated_revision` is above the outcome's revision."""
        return cast(Outcome, self.call("UpdateReplica", {"mutation": mutation, "project": project, "vm": vm}))

    def accept_replica(self, *, mutation: Mutation | None = None, project: str | None = None, vm: str) -> Outcome:
        """Lets a VM of a lost host restart from its replica, although that is older than its policy allows. The guest must be known to have ended."""
        return cast(Outcome, self.call("AcceptReplica", {"mutation": mutation, "project": project, "vm": vm}))

    def search(self, *, q: str | None = None, limit: int | None = None, anywhere: bool | None = None) -> SearchResponse:
        """Finds objects of any kind by a prefix of their name or id, among those that the caller may see. It is fast enough for each key press, and reads the responding node's state."""
        return cast(SearchResponse, self.call("Search", {"q": q, "limit": limit, "anywhere": anywhere}))

    def get_data_key(self, *, freshness: Freshness | None = None) -> DataKey:
        """Returns the state of the key that encrypts secrets, and never the key."""
        return cast(DataKey, self.call("GetDataKey", {"freshness": freshness}))

    def create_data_key(self, *, mutation: Mutation | None = None, replaces: int | None = None, discard_secrets: bool | None = None) -> CreateDataKeyResponse:
        """Creates the key that encrypts secrets, or replaces it and re-encrypts all secrets. Only this response contains its recovery key."""
        return cast(CreateDataKeyResponse, self.call("CreateDataKey", {"mutation": mutation, "replaces": replaces, "discardSecrets": discard_secrets}))

    def unlock_secrets(self, *, mutation: Mutation | None = None, recovery_key: str | None = None) -> Outcome:
        """Makes secrets usable after the cluster was restored from a backup. At other times it only checks the recovery key."""
        return cast(Outcome, self.call("UnlockSecrets", {"mutation": mutation, "recoveryKey": recovery_key}))

    def create_session(self, *, secret: str | None = None) -> Session:
        """Signs a browser in: sets a cookie that scripts cannot read. The session ends with its credential, or after 12 hours without a request."""
        return cast(Session, self.call("CreateSession", {"secret": secret}))

    def accept_invitation(self, *, invitation: str | None = None) -> AcceptInvitationResponse:
        """Exchanges an invitation for its credential, once, and signs a browser in as CreateSession does."""
        return cast(AcceptInvitationResponse, self.call("AcceptInvitation", {"invitation": invitation}))

    def get_session(self) -> Session:
        """Returns the caller's credential, role and project."""
        return cast(Session, self.call("GetSession", {}))

    def delete_session(self) -> DeleteSessionResponse:
        """Signs out: ends the browser's session or, without one, the credential that FinishDeviceSignIn has returned. Refused with other credentials."""
        return cast(DeleteSessionResponse, self.call("DeleteSession", {}))

    def create_session_code(self) -> SessionCode:
        """Returns a code with which a browser can sign in once, within two minutes, as the caller."""
        return cast(SessionCode, self.call("CreateSessionCode", {}))

    def list_sign_ins(self) -> ListSignInsResponse:
        """Lists the issuers with which users can sign in."""
        return cast(ListSignInsResponse, self.call("ListSignIns", {}))

    def begin_sign_in(self, *, issuer: str | None = None, origin: str | None = None, project: str | None = None) -> BeginSignInResponse:
        """Begins to sign a browser in at an issuer: sets a cookie that FinishSignIn needs, within 10 minutes."""
        return cast(BeginSignInResponse, self.call("BeginSignIn", {"issuer": issuer, "origin": origin, "project": project}))

    def finish_sign_in(self, *, code: str | None = None, state: str | None = None) -> Session:
        """Signs in a browser that returns from the issuer, as CreateSession does. The session ends after 8 hours."""
        return cast(Session, self.call("FinishSignIn", {"code": code, "state": state}))

    def begin_device_sign_in(self, *, issuer: str | None = None, project: str | None = None) -> BeginDeviceSignInResponse:
        """Begins the sign-in of a program without a browser: the user confirms a code on another device."""
        return cast(BeginDeviceSignInResponse, self.call("BeginDeviceSignIn", {"issuer": issuer, "project": project}))

    def finish_device_sign_in(self, *, ticket: str | None = None) -> FinishDeviceSignInResponse:
        """Returns a credential that is valid for 8 hours, once the user has confirmed the code."""
        return cast(FinishDeviceSignInResponse, self.call("FinishDeviceSignIn", {"ticket": ticket}))

    def create_snapshot(self, *, mutation: Mutation | None = None, project: str | None = None, vm: str, name: str | None = None, must_freeze: bool | None = None, with_memory: bool | None = None) -> Outcome:
        """Takes a snapshot of all disks of a VM, even while its guest runs."""
        return cast(Outcome, self.call("CreateSnapshot", {"mutation": mutation, "project": project, "vm": vm, "name": name, "mustFreeze": must_freeze, "withMemory": with_memory}))

    def get_snapshot(self, *, project: str | None = None, vm: str, snapshot: str, freshness: Freshness | None = None, omit_secrets: bool | None = None) -> Snapshot:
        """Returns a snapshot."""
        return cast(Snapshot, self.call("GetSnapshot", {"project": project, "vm": vm, "snapshot": snapshot, "freshness": freshness, "omitSecrets": omit_secrets}))

    def read_snapshot(self, *, project: str | None = None, vm: str, snapshot: str, offset: int | str | None = None, disk: str | None = None) -> ReadSnapshotResponse:
        """Reads a disk of a snapshot, a range at a time."""
        return cast(ReadSnapshotResponse, self.call("ReadSnapshot", {"project": project, "vm": vm, "snapshot": snapshot, "offset": offset, "disk": disk}))

    def list_snapshots(self, *, project: str | None = None, vm: str, page: Page | None = None, freshness: Freshness | None = None, omit_secrets: bool | None = None) -> Rows[Snapshot]:
        """Lists the snapshots of a VM, a page at a time."""
        return self.rows("ListSnapshots", "snapshots", {"project": project, "vm": vm, "page": page, "freshness": freshness, "omitSecrets": omit_secrets})

    def delete_snapshot(self, *, mutation: Mutation | None = None, project: str | None = None, vm: str, snapshot: str, discard_memory: bool | None = None) -> Outcome:
        """Deletes a snapshot. The VM keeps its data; the disk space is freed in the background."""
        return cast(Outcome, self.call("DeleteSnapshot", {"mutation": mutation, "project": project, "vm": vm, "snapshot": snapshot, "discardMemory": discard_memory}))

    def roll_back_vm(self, *, mutation: Mutation | None = None, project: str | None = None, vm: str, snapshot: str, discard_memory: bool | None = None) -> Outcome:
        """Returns the VM's disks to a snapshot, except for the snapshot's `skipped_volumes`. A running guest is powered off and started again. If the snapshot has memory, the guest continues from that, even if it was stopped. The disks' previous contents are kept as a snapshot for a day."""
        return cast(Outcome, self.call("RollBackVm", {"mutation": mutation, "project": project, "vm": vm, "snapshot": snapshot, "discardMemory": discard_memory}))

    def set_standby(self, *, mutation: Mutation | None = None, project: str | None = None, spec: StandbySpec | None = None) -> Outcome:
        """Begins to copy the project's VMs to another cluster, or changes the spec."""
        return cast(Outcome, self.call("SetStandby", {"mutation": mutation, "project": project, "spec": spec}))

    def get_standby(self, *, project: str | None = None, freshness: Freshness | None = None) -> Standby:
        """Returns a project's standby, with its copies and reports."""
        return cast(Standby, self.call("GetStandby", {"project": project, "freshness": freshness}))

    def list_standbys(self, *, page: Page | None = None, freshness: Freshness | None = None) -> Rows[Standby]:
        """Lists the standbys of all projects that the caller may see."""
        return self.rows("ListStandbys", "standbys", {"page": page, "freshness": freshness})

    def delete_standby(self, *, mutation: Mutation | None = None, project: str | None = None) -> Outcome:
        """Stops copying, and forgets the reports. Passive copies stay until a user deletes them."""
        return cast(Outcome, self.call("DeleteStandby", {"mutation": mutation, "project": project}))

    def rehearse_standby(self, *, mutation: Mutation | None = None, project: str | None = None) -> Outcome:
        """At the standby site: starts the copies in private networks, checks them, and discards what they have written."""
        return cast(Outcome, self.call("RehearseStandby", {"mutation": mutation, "project": project}))

    def fail_over_standby(self, *, mutation: Mutation | None = None, project: str | None = None, source_is_off: bool | None = None, force: bool | None = None) -> Outcome:
        """At the standby site: activates and starts the copies. The writes since their last update are lost."""
        return cast(Outcome, self.call("FailOverStandby", {"mutation": mutation, "project": project, "sourceIsOff": source_is_off, "force": force}))

    def switch_over_standby(self, *, mutation: Mutation | None = None, project: str | None = None) -> Outcome:
        """At the source: shuts all guests down, sends their last writes, and lets the standby site start them."""
        return cast(Outcome, self.call("SwitchOverStandby", {"mutation": mutation, "project": project}))

    def cancel_standby(self, *, mutation: Mutation | None = None, project: str | None = None) -> Outcome:
        """Ends a rehearsal, or rolls back a switchover whose disks have not all arrived."""
        return cast(Outcome, self.call("CancelStandby", {"mutation": mutation, "project": project}))

    def confirm_standby(self, *, mutation: Mutation | None = None, project: str | None = None) -> Outcome:
        """At the source: lets guests start that wait for the standby site's response. The caller confirms that it has not taken over."""
        return cast(Outcome, self.call("ConfirmStandby", {"mutation": mutation, "project": project}))

    def send_plan(self, *, mutation: Mutation | None = None, project: str | None = None, plan: str | None = None) -> Outcome:
        """Stores the rules and the list of VMs. Only the source cluster calls it."""
        return cast(Outcome, self.call("SendPlan", {"mutation": mutation, "project": project, "plan": plan}))

    def create_store(self, *, mutation: Mutation | None = None, name: str | None = None, url: str | None = None, secret: StoreSecret | None = None, existing: bool | None = None, append_only: bool | None = None, labels: dict[str, str] | None = None, no_cluster_backups: bool | None = None, max_uploads: int | None = None, object_lock: bool | None = None, as_of: str | None = None) -> Outcome:
        """Adds a store. The node opens or creates its repository first. The operation finds the backups that it has."""
        return cast(Outcome, self.call("CreateStore", {"mutation": mutation, "name": name, "url": url, "secret": secret, "existing": existing, "appendOnly": append_only, "labels": labels, "noClusterBackups": no_cluster_backups, "maxUploads": max_uploads, "objectLock": object_lock, "asOf": as_of}))

    def get_store(self, *, store: str, freshness: Freshness | None = None) -> Store:
        """Returns a store."""
        return cast(Store, self.call("GetStore", {"store": store, "freshness": freshness}))

    def list_stores(self, *, page: Page | None = None, freshness: Freshness | None = None) -> Rows[Store]:
        """Lists all stores by name."""
        return self.rows("ListStores", "stores", {"page": page, "freshness": freshness})

    def update_store(self, *, mutation: Mutation | None = None, store: str, url: str | None = None, secret: StoreSecret | None = None, append_only: bool | None = None, cluster_backups: bool | None = None, set_labels: dict[str, str] | None = None, remove_labels: list[str] | None = None, max_uploads: int | None = None, update_mask: str | None = None, etag: int | str | None = None, object_lock: bool | None = None, as_of: str | None = None) -> Outcome:
        """Changes a store. The node tries a new address or secret first."""
        return cast(Outcome, self.call("UpdateStore", {"mutation": mutation, "store": store, "url": url, "secret": secret, "appendOnly": append_only, "clusterBackups": cluster_backups, "setLabels": set_labels, "removeLabels": remove_labels, "maxUploads": max_uploads, "updateMask": update_mask, "etag": etag, "objectLock": object_lock, "asOf": as_of}))

    def confirm_store(self, *, mutation: Mutation | None = None, store: str) -> Outcome:
        """Confirms that no other cluster uses the store, so that this one may delete backups in it."""
        return cast(Outcome, self.call("ConfirmStore", {"mutation": mutation, "store": store}))

    def accept_store_loss(self, *, mutation: Mutation | None = None, store: str) -> Outcome:
        """Forgets the backups that are missing from the store, up to 1,024 at a time. Prunes then remove their data."""
        return cast(Outcome, self.call("AcceptStoreLoss", {"mutation": mutation, "store": store}))

    def assign_store_backups(self, *, mutation: Mutation | None = None, store: str, to_project: str | None = None) -> Outcome:
        """Gives the store's foreign backups to the project whose name they have, up to 1,024 at a time."""
        return cast(Outcome, self.call("AssignStoreBackups", {"mutation": mutation, "store": store, "toProject": to_project}))

    def run_store_job(self, *, mutation: Mutation | None = None, store: str, job: str | None = None, read_percent: int | None = None) -> Outcome:
        """Runs a job now. The cluster also runs each by itself."""
        return cast(Outcome, self.call("RunStoreJob", {"mutation": mutation, "store": store, "job": job, "readPercent": read_percent}))

    def delete_store(self, *, mutation: Mutation | None = None, store: str) -> Outcome:
        """Removes a store from the cluster. Its repository stays as it is."""
        return cast(Outcome, self.call("DeleteStore", {"mutation": mutation, "store": store}))

    def plan_maintenance(self, *, options: MaintenanceOptions | None = None) -> Maintenance:
        """Tells what StartMaintenance would do now."""
        return cast(Maintenance, self.call("PlanMaintenance", {"options": options}))

    def start_maintenance(self, *, mutation: Mutation | None = None, options: MaintenanceOptions | None = None) -> Outcome:
        """Drains, patches, reboots and checks one machine after the other. It is refused if the plan has an obstacle. The first failure makes the operation stuck."""
        return cast(Outcome, self.call("StartMaintenance", {"mutation": mutation, "options": options}))

    def get_maintenance(self, *, freshness: Freshness | None = None) -> Maintenance:
        """Returns the current or the last maintenance."""
        return cast(Maintenance, self.call("GetMaintenance", {"freshness": freshness}))

    def get_authority(self, *, freshness: Freshness | None = None) -> Authority:
        """Returns the cluster's CA, and the progress of its rotation."""
        return cast(Authority, self.call("GetAuthority", {"freshness": freshness}))

    def rotate_authority(self, *, mutation: Mutation | None = None, after_seconds: int | None = None, compromised: bool | None = None, replaces_initial: bool | None = None) -> Outcome:
        """Replaces the cluster's CA."""
        return cast(Outcome, self.call("RotateAuthority", {"mutation": mutation, "afterSeconds": after_seconds, "compromised": compromised, "replacesInitial": replaces_initial}))

    def confirm_authority(self, *, mutation: Mutation | None = None, shown_data_key: int | None = None) -> Outcome:
        """Reports that the caller has stored both CAs of GetCluster."""
        return cast(Outcome, self.call("ConfirmAuthority", {"mutation": mutation, "shownDataKey": shown_data_key}))

    def shut_down_cluster(self, *, mutation: Mutation | None = None, within_seconds: int | None = None) -> Outcome:
        """Stops the guests on all own machines, and powers off the machines that have a program for it. The guests start again when the machines are back."""
        return cast(Outcome, self.call("ShutDownCluster", {"mutation": mutation, "withinSeconds": within_seconds}))

    def start_cluster(self, *, mutation: Mutation | None = None) -> Outcome:
        """Starts the guests of a shutdown, without waiting for the machines to reboot."""
        return cast(Outcome, self.call("StartCluster", {"mutation": mutation}))

    def create_vm_group(self, *, mutation: Mutation | None = None, project: str | None = None, name: str | None = None, spec: VmGroupSpec | None = None) -> Outcome:
        """Creates a group. Its VMs follow within seconds."""
        return cast(Outcome, self.call("CreateVmGroup", {"mutation": mutation, "project": project, "name": name, "spec": spec}))

    def get_vm_group(self, *, project: str | None = None, vm_group: str, freshness: Freshness | None = None, omit_secrets: bool | None = None) -> VmGroup:
        """Returns a group."""
        return cast(VmGroup, self.call("GetVmGroup", {"project": project, "vmGroup": vm_group, "freshness": freshness, "omitSecrets": omit_secrets}))

    def list_vm_groups(self, *, project: str | None = None, page: Page | None = None, freshness: Freshness | None = None, omit_secrets: bool | None = None) -> Rows[VmGroup]:
        """Lists groups, a page at a time."""
        return self.rows("ListVmGroups", "vmGroups", {"project": project, "page": page, "freshness": freshness, "omitSecrets": omit_secrets})

    def update_vm_group(self, *, mutation: Mutation | None = None, project: str | None = None, vm_group: str, spec: VmGroupSpec | None = None, etag: int | str | None = None, dismiss_rollback: bool | None = None, update_mask: str | None = None, relabel: bool | None = None, replace_vms: bool | None = None) -> Outcome:
        """Replaces the spec of a group. If three VMs of a new template fail, the last healthy template returns."""
        return cast(Outcome, self.call("UpdateVmGroup", {"mutation": mutation, "project": project, "vmGroup": vm_group, "spec": spec, "etag": etag, "dismissRollback": dismiss_rollback, "updateMask": update_mask, "relabel": relabel, "replaceVms": replace_vms}))

    def plan_vm_group(self, *, project: str | None = None, name: str | None = None, spec: VmGroupSpec | None = None, networks: list[CreateNetworkRequest] | None = None, omit_secrets: bool | None = None) -> PlannedVm:
        """Shows which fields creating or updating a group would change, or why it would be refused. It changes nothing."""
        return cast(PlannedVm, self.call("PlanVmGroup", {"project": project, "name": name, "spec": spec, "networks": networks, "omitSecrets": omit_secrets}))

    def scale_vm_group(self, *, mutation: Mutation | None = None, project: str | None = None, vm_group: str, count: int | None = None, until: str | None = None) -> Outcome:
        """Sets the number of VMs for a time, whatever the load and the schedule ask for."""
        return cast(Outcome, self.call("ScaleVmGroup", {"mutation": mutation, "project": project, "vmGroup": vm_group, "count": count, "until": until}))

    def pause_vm_group(self, *, mutation: Mutation | None = None, project: str | None = None, vm_group: str) -> Outcome:
        """Suspends scaling and rollouts. Failed VMs are still replaced."""
        return cast(Outcome, self.call("PauseVmGroup", {"mutation": mutation, "project": project, "vmGroup": vm_group}))

    def resume_vm_group(self, *, mutation: Mutation | None = None, project: str | None = None, vm_group: str) -> Outcome:
        """Ends a pause."""
        return cast(Outcome, self.call("ResumeVmGroup", {"mutation": mutation, "project": project, "vmGroup": vm_group}))

    def protect_vm(self, *, mutation: Mutation | None = None, project: str | None = None, vm: str, protected: bool | None = None) -> Outcome:
        """Protects a VM from being deleted or replaced by its group, or ends the protection."""
        return cast(Outcome, self.call("ProtectVm", {"mutation": mutation, "project": project, "vm": vm, "protected": protected}))

    def post_vm_group_load(self, *, project: str | None = None, vm_group: str, load: float | None = None) -> PostVmGroupLoadResponse:
        """Posts the current load of a group with the target `load=N`, to any node. It writes nothing to the log. This is the only call that a credential with `only` may make."""
        return cast(PostVmGroupLoadResponse, self.call("PostVmGroupLoad", {"project": project, "vmGroup": vm_group, "load": load}))

    def explain_vm_group(self, *, project: str | None = None, vm_group: str, freshness: Freshness | None = None, omit_secrets: bool | None = None) -> VmGroupExplanation:
        """Explains the group's number of VMs."""
        return cast(VmGroupExplanation, self.call("ExplainVmGroup", {"project": project, "vmGroup": vm_group, "freshness": freshness, "omitSecrets": omit_secrets}))

    def get_vm_group_history(self, *, project: str | None = None, vm_group: str, since_seconds: int | None = None, freshness: Freshness | None = None) -> VmGroupHistory:
        """Returns the group's load and number of VMs over time, and their forecast."""
        return cast(VmGroupHistory, self.call("GetVmGroupHistory", {"project": project, "vmGroup": vm_group, "sinceSeconds": since_seconds, "freshness": freshness}))

    def delete_vm_group(self, *, mutation: Mutation | None = None, project: str | None = None, vm_group: str, keep_vms: bool | None = None, etag: int | str | None = None) -> Outcome:
        """Deletes a group and its VMs."""
        return cast(Outcome, self.call("DeleteVmGroup", {"mutation": mutation, "project": project, "vmGroup": vm_group, "keepVms": keep_vms, "etag": etag}))

    def create_volume(self, *, mutation: Mutation | None = None, project: str | None = None, name: str | None = None, size_mib: int | None = None, pool: str | None = None, delete_with_vm: bool | None = None, encrypt: bool | None = None) -> Outcome:
        """Creates an empty volume."""
        return cast(Outcome, self.call("CreateVolume", {"mutation": mutation, "project": project, "name": name, "sizeMib": size_mib, "pool": pool, "deleteWithVm": delete_with_vm, "encrypt": encrypt}))

    def get_volume(self, *, project: str | None = None, volume: str, freshness: Freshness | None = None) -> Volume:
        """Returns a volume."""
        return cast(Volume, self.call("GetVolume", {"project": project, "volume": volume, "freshness": freshness}))

    def list_volumes(self, *, project: str | None = None, page: Page | None = None, freshness: Freshness | None = None) -> Rows[Volume]:
        """Lists volumes, a page at a time."""
        return self.rows("ListVolumes", "volumes", {"project": project, "page": page, "freshness": freshness})

    def update_volume(self, *, mutation: Mutation | None = None, project: str | None = None, volume: str, size_mib: int | None = None, delete_with_vm: bool | None = None, etag: int | str | None = None, update_mask: str | None = None) -> Outcome:
        """Grows a volume, or changes whether it is deleted with its VM."""
        return cast(Outcome, self.call("UpdateVolume", {"mutation": mutation, "project": project, "volume": volume, "sizeMib": size_mib, "deleteWithVm": delete_with_vm, "etag": etag, "updateMask": update_mask}))

    def rename_volume(self, *, mutation: Mutation | None = None, project: str | None = None, volume: str, new_name: str | None = None) -> Outcome:
        """Gives a volume another name. Its VM keeps it, with the same serial number."""
        return cast(Outcome, self.call("RenameVolume", {"mutation": mutation, "project": project, "volume": volume, "newName": new_name}))

    def delete_volume(self, *, mutation: Mutation | None = None, project: str | None = None, volume: str, etag: int | str | None = None, now: bool | None = None) -> Outcome:
        """Deletes a volume that no VM has. If a VM has had it, its data are kept for a day."""
        return cast(Outcome, self.call("DeleteVolume", {"mutation": mutation, "project": project, "volume": volume, "etag": etag, "now": now}))

    def list_deleted_volumes(self, *, project: str | None = None, page: Page | None = None, freshness: Freshness | None = None) -> Rows[DeletedVolume]:
        """Lists the volumes that can be brought back, by name."""
        return self.rows("ListDeletedVolumes", "deletedVolumes", {"project": project, "page": page, "freshness": freshness})

    def undelete_volume(self, *, mutation: Mutation | None = None, project: str | None = None, volume: str, name: str | None = None) -> Outcome:
        """Brings a deleted volume back with its data. It needs quota and space like a new one."""
        return cast(Outcome, self.call("UndeleteVolume", {"mutation": mutation, "project": project, "volume": volume, "name": name}))

    def purge_volume(self, *, mutation: Mutation | None = None, project: str | None = None, volume: str) -> Outcome:
        """Removes the data of a deleted volume now."""
        return cast(Outcome, self.call("PurgeVolume", {"mutation": mutation, "project": project, "volume": volume}))

    def attach_volume(self, *, mutation: Mutation | None = None, project: str | None = None, volume: str, vm: str | None = None) -> Outcome:
        """Attaches a volume to a VM, even while its guest runs."""
        return cast(Outcome, self.call("AttachVolume", {"mutation": mutation, "project": project, "volume": volume, "vm": vm}))

    def detach_volume(self, *, mutation: Mutation | None = None, project: str | None = None, volume: str, for_deletion: bool | None = None) -> Outcome:
        """Detaches a volume from its VM. A running guest is asked to release it; unmount its file systems first."""
        return cast(Outcome, self.call("DetachVolume", {"mutation": mutation, "project": project, "volume": volume, "forDeletion": for_deletion}))

    def move_volume(self, *, mutation: Mutation | None = None, project: str | None = None, volume: str, pool: str | None = None, encrypt: bool | None = None) -> Outcome:
        """Moves a volume to another storage pool, or from a pool to the host of its VM. The guest may run and write to it. If the operation is cancelled or fails, the volume stays where it was."""
        return cast(Outcome, self.call("MoveVolume", {"mutation": mutation, "project": project, "volume": volume, "pool": pool, "encrypt": encrypt}))

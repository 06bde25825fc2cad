namespace Actors.Web.Frame;

/// <summary>The addresses of the menu's entries.</summary>
public static class Sections
{
    public const string Overview = "";
    public const string Jobs = "jobs";
    public const string Nodes = "clients";
    public const string Deployments = "deployments";
    public const string Git = "git";
    public const string Logs = "logs";
    public const string Events = "events";
    public const string Services = "services";
    public const string Variables = "variables";
    public const string Volumes = "storage/volumes";
    public const string Servers = "servers";
    public const string Settings = "settings";
}

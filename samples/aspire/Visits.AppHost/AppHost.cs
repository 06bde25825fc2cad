var builder = DistributedApplication.CreateBuilder(args);

builder.AddActorsEnvironment("prod");

var adminKey = builder.AddParameter("admin-key", secret: true);
var queue = builder.AddRedis("queue");
var postgres = builder.AddPostgres("postgres").WithDataVolume();
var visits = postgres.AddDatabase("visits");

builder.AddProject<Projects.Visits_Worker>("worker")
    .WithReference(queue).WaitFor(queue)
    .WithReference(visits).WaitFor(visits);

builder.AddProject<Projects.Visits_Web>("web")
    .WithReplicas(2)
    .WithAddress("http://:8000")
    .WithEnvironment("AdminKey", adminKey)
    .WithReference(queue).WaitFor(queue)
    .WithReference(visits).WaitFor(visits);

builder.Build().Run();
